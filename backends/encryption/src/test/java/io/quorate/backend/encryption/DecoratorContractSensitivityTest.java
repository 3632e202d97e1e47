package io.quorate.backend.encryption;

import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.spi.plugin.Settings;
import io.quorate.spi.storage.BackupDecorator;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.RaftLogDecorator;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStoreDecorator;
import io.quorate.spi.storage.StorageDecorator;
import io.quorate.spi.storage.StorageDecoratorEnv;
import io.quorate.spi.storage.StorageDecoratorProvider;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/** Verifies that the TCK detects defective variants of this plugin. */
class DecoratorContractSensitivityTest {
    @TempDir Path keys;
    @TempDir Path directory;

    private enum Defect {
        STORES_KEYS_IN_THE_CLEAR,
        DOES_NOT_CHECK_THE_KEY,
        ALWAYS_ASKS_FOR_A_REWRITE,
        IGNORES_UNKNOWN_SETTINGS,
        WRITES_BACKUPS_IN_THE_CLEAR
    }

    @Test
    void detectsUserDataInKeys() {
        var contract = contract(Defect.STORES_KEYS_IN_THE_CLEAR);
        assertThrows(AssertionError.class, () -> contract.filesContainNoUserData(directory));
    }

    @Test
    void detectsWrongKeyThatIsAccepted() {
        var contract = contract(Defect.DOES_NOT_CHECK_THE_KEY);
        assertThrows(
                AssertionError.class, () -> contract.mismatchedSettingsChangeNothing(directory));
    }

    @Test
    void detectsRewriteAtEveryStart() {
        var contract = contract(Defect.ALWAYS_ASKS_FOR_A_REWRITE);
        assertThrows(AssertionError.class, () -> contract.dataSurvivesRestart(directory));
    }

    @Test
    void detectsIgnoredSetting() {
        assertThrows(
                AssertionError.class,
                contract(Defect.IGNORES_UNKNOWN_SETTINGS)::rejectsUnknownSetting);
    }

    @Test
    void detectsUnencryptedBackups() {
        var contract = contract(Defect.WRITES_BACKUPS_IN_THE_CLEAR);
        assertThrows(AssertionError.class, contract::backupObjectsAreSelfContained);
        assertThrows(AssertionError.class, contract::mismatchedSettingsDoNotMakeBackupsLookCorrupt);
    }

    private EncryptionContractTest contract(Defect defect) {
        EncryptionContractTest contract =
                new EncryptionContractTest() {
                    @Override
                    protected StorageDecoratorProvider provider() {
                        return new DefectiveProvider(defect, "defective", "for tests", 1);
                    }
                };
        contract.keys = keys;
        return contract;
    }

    private record DefectiveProvider(Defect defect, String name, String description, int spiMajor)
            implements StorageDecoratorProvider {
        @Override
        public StorageDecorator create(Settings settings) {
            KeyFile keys = KeyFile.read(Path.of(settings.getString("key-file", "")));
            if (defect != Defect.IGNORES_UNKNOWN_SETTINGS) settings.rejectUnknown();
            return new DefectiveDecorator(defect, new EncryptionDecorator(keys));
        }
    }

    private record DefectiveDecorator(Defect defect, StorageDecorator correct)
            implements StorageDecorator {
        @Override
        public Map<String, String> newMetadata() {
            return correct.newMetadata();
        }

        @Override
        public Optional<BackupDecorator> backupDecorator() {
            if (defect != Defect.WRITES_BACKUPS_IN_THE_CLEAR) return correct.backupDecorator();
            return Optional.of(
                    new BackupDecorator() {
                        @Override
                        public byte[] encode(String name, byte[] content) {
                            return content;
                        }

                        @Override
                        public byte[] decode(String name, byte[] encoded) {
                            return encoded;
                        }
                    });
        }

        @Override
        public boolean needsRewrite(Map<String, String> metadata) {
            return defect == Defect.ALWAYS_ASKS_FOR_A_REWRITE;
        }

        @Override
        public RaftLogDecorator decorateLog(RaftLog log, StorageDecoratorEnv env) {
            return correct.decorateLog(log, distort(env));
        }

        @Override
        public StateStoreDecorator decorateState(StateStore state, StorageDecoratorEnv env) {
            return correct.decorateState(state, distort(env));
        }

        private StorageDecoratorEnv distort(StorageDecoratorEnv env) {
            return new StorageDecoratorEnv() {
                @Override
                public Map<String, String> metadata() {
                    return defect == Defect.DOES_NOT_CHECK_THE_KEY ? newMetadata() : env.metadata();
                }

                @Override
                public long memoryBudgetBytes() {
                    return env.memoryBudgetBytes();
                }

                @Override
                public boolean hasUserDataInKeys(Keyspace keyspace) {
                    return defect != Defect.STORES_KEYS_IN_THE_CLEAR
                            && env.hasUserDataInKeys(keyspace);
                }
            };
        }
    }
}
