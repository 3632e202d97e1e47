package io.quorate.engine.server.offline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.ConfigException;
import io.quorate.engine.server.LiveMember;
import io.quorate.engine.server.config.ServerConfig.Storage;
import io.quorate.spi.storage.StorageException;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.Optional;
import java.util.OptionalLong;

/** Checks that the backup of a stopped member starts as a separate cluster. */
@Timeout(120)
class MemberBackupTest {
    @TempDir Path directory;

    private MemberBackup.Result backUp(String sourceDirName, String targetDirName, boolean withV3)
            throws IOException {
        return MemberBackup.run(
                new MemberBackup.Request(
                        directory.resolve(sourceDirName),
                        Optional.empty(),
                        directory.resolve(targetDirName),
                        Optional.empty(),
                        withV3,
                        Storage.of("file")));
    }

    @ParameterizedTest
    @Tag("SD-40")
    @ValueSource(strings = {"file", "xodus"})
    void restoringTheDatabasePathOfACrashedMemberKeepsAllWrites(String backend) throws Exception {
        int hash;
        try (LiveMember member = new LiveMember(directory.resolve("member"), backend)) {
            member.put("key", "value");
            hash = member.hashKv();
            member.copyAsCrashed(directory.resolve("crashed"));
            assertThrows(StorageException.LockedException.class, () -> restoreDatabaseOf("member"));
        }

        restoreDatabaseOf("crashed");

        assertFalse(Files.exists(directory.resolve("restored/member/scratch")));
        try (LiveMember restored = new LiveMember(directory.resolve("restored"), "file")) {
            assertEquals("value", restored.get("key"));
            assertEquals(hash, restored.hashKv());
        }
    }

    /** The start of each log file is copied before some writes, and everything else after them. */
    @ParameterizedTest
    @CsvSource({"file, 1", "file, 400000", "xodus, 1"})
    void copyOfARunningMemberRestoresItsValidPrefixOnlyWithSkipHashCheck(
            String backend, int valueBytes) throws Exception {
        long revision;
        try (LiveMember member = new LiveMember(directory.resolve("member"), backend)) {
            revision = member.put("early", "value");
        }
        try (LiveMember member = new LiveMember(directory.resolve("member"), backend)) {
            long logRevision = member.put("only-in-log", "value");
            // On xodus, only the checkpoint from the restart has its data.
            if (backend.equals("file")) revision = logRevision;
            member.copyAsCrashed(directory.resolve("early"));
            for (int i = 0; i < 3; i++) member.put("late" + i, "x".repeat(valueBytes));
            member.copyAsCrashed(directory.resolve("copy"));
        }
        try (var files = Files.list(directory.resolve("early/member/log"))) {
            Path first =
                    files.filter(file -> file.toFile().length() >= 1 << 20)
                            .sorted()
                            .findFirst()
                            .orElseThrow();
            Files.write(
                    directory.resolve("copy/member/log").resolve(first.getFileName()),
                    Arrays.copyOf(Files.readAllBytes(first), 1 << 20),
                    StandardOpenOption.WRITE);
        }

        String warning = restoreDatabaseOf("copy", true, "restored").orElseThrow();

        assertTrue(warning.contains("writes after revision " + revision + " are lost"), warning);
        try (LiveMember restored = new LiveMember(directory.resolve("restored"), "file")) {
            assertEquals("value", restored.get("early"));
            assertEquals(revision + 1, restored.put("new", "value"));
        }
        // This also shows that the first restore has not repaired its source.
        assertThrows(
                StorageException.CorruptionException.class,
                () -> restoreDatabaseOf("copy", false, "refused"));
    }

    private void restoreDatabaseOf(String dataDirName) throws IOException {
        assertEquals(Optional.empty(), restoreDatabaseOf(dataDirName, true, "restored"));
    }

    private Optional<String> restoreDatabaseOf(
            String dataDirName, boolean skipHashCheck, String targetDirName) throws IOException {
        return SnapshotRestore.run(
                new SnapshotRestore.Request(
                        directory.resolve(dataDirName).resolve("member/snap/db"),
                        skipHashCheck,
                        new RestoredMember(
                                OptionalLong.of(0),
                                "default",
                                SnapshotRestore.DEFAULT_PEER_URL,
                                SnapshotRestore.DEFAULT_CLUSTER,
                                "token",
                                directory.resolve(targetDirName),
                                Optional.empty(),
                                Storage.of("file"))),
                (message, fields) -> {});
    }

    @Test
    @Tag("C2-20")
    @Tag("UT-10")
    @Tag("PK-29")
    void backupContainsRequestedDataWithNewIds() throws Exception {
        String v2Response;
        long memberId;
        int hash;
        try (LiveMember member = new LiveMember(directory.resolve("member"), "file")) {
            member.put("key", "v3-value");
            member.v2Request("/foo", "value=bar");
            v2Response = member.v2Request("/foo", "");
            memberId = member.server.node().maintenance().status().memberId();
            hash = member.hashKv();
            assertThrows(
                    StorageException.LockedException.class,
                    () -> backUp("member", "while-running", true));
            // After a crash, all these writes are in the log but not in the state store.
            member.copyAsCrashed(directory.resolve("crashed"));
        }
        for (String sourceDirName : new String[] {"member", "crashed"}) {
            assertTrue(backUp(sourceDirName, sourceDirName + "-v2", false).v3Omitted());
            try (LiveMember backupMember =
                    new LiveMember(directory.resolve(sourceDirName + "-v2"), "file")) {
                assertEquals(v2Response, backupMember.v2Request("/foo", ""));
                assertEquals("", backupMember.get("key"));
                assertEquals(2, backupMember.put("key", "new"));
            }
            MemberBackup.Result fullBackup = backUp(sourceDirName, sourceDirName + "-all", true);
            assertEquals(1, fullBackup.keys());
            try (LiveMember backupMember =
                    new LiveMember(directory.resolve(sourceDirName + "-all"), "file")) {
                assertEquals(v2Response, backupMember.v2Request("/foo", ""));
                assertEquals(hash, backupMember.hashKv());
                assertNotEquals(
                        memberId, backupMember.server.node().maintenance().status().memberId());
            }
        }
        ConfigException notEmptyError =
                assertThrows(ConfigException.class, () -> backUp("member", "crashed", true));
        assertTrue(notEmptyError.getMessage().contains("is not empty"), notEmptyError::getMessage);
    }
}
