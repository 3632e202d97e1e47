package io.quorate.backend.file;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.StorageProvider.Part;
import io.quorate.spi.storage.tck.BlackBoxContract;
import io.quorate.spi.storage.tck.CompositionContract;
import io.quorate.spi.storage.tck.FaultContract;
import io.quorate.spi.storage.tck.FullDiskContract;
import io.quorate.spi.storage.tck.InterruptContract;
import io.quorate.spi.storage.tck.RaftLogContract;
import io.quorate.spi.storage.tck.ReopenContract;
import io.quorate.spi.storage.tck.ResourceContract;
import io.quorate.spi.storage.tck.SnapshotInstallContract;
import io.quorate.spi.storage.tck.StateStoreContract;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.junit.platform.engine.DiscoverySelector;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.LauncherDiscoveryRequest;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.regex.Pattern;

/**
 * Verifies that the storage TCK can fail: each contract is run against a backend with a deliberate
 * bug, and must detect it.
 */
@Tag("ci")
class TckSensitivityIT {
    /**
     * A suite bound to a faulty backend, the test method that must fail, and a pattern for the
     * expected failure.
     */
    enum Mutation {
        STATE_CONTRACT(
                IgnoresUpperBoundSuite.class,
                "orderIsUnsignedLexicographic",
                "expected: <4> but was: <9>"),
        LOG_CONTRACT(
                IgnoresReadLimitSuite.class,
                "readHonorsByteLimitButReturnsAtLeastOneEntry",
                "expected: <3> but was: <10>"),
        LOG_THREADS(
                ThreadConfinedSuite.class,
                "acceptsSerializedWritesFromMultipleThreads",
                "belongs to another thread"),
        LOG_COMPLETIONS(
                CompletesUnderLockSuite.class,
                "allowsAppendFromCompletionCallback",
                "the log is locked"),
        LOG_ORDER(
                OutOfOrderSuite.class,
                "futuresCompleteInOrder",
                "completed before their predecessor"),
        REOPEN(
                DropsHardStateSuite.class,
                "identityHardStateAndBaseSurviveWithoutEntries",
                "but was: <HardState\\[term=0"),
        KILL(EarlyAckSuite.class, "acknowledgedEntriesSurviveKill", "[0-9]+ of [0-9]+"),
        LOST_LOG_FILES(
                IgnoresHeadMarkerSuite.class,
                "closedLogWithTruncatedOrMissingFilesIsRejectedOrComplete",
                "\\.wal.*last index"),
        LOST_STATE_FILES(
                NaiveReopenSuite.class,
                "closedStateWithTruncatedOrMissingFilesIsRejectedOrComplete",
                "state deleted.*expected: <> but was"),
        TORN_MANIFEST(
                ToleratesTornManifestSuite.class,
                "closedStateWithTruncatedOrMissingFilesIsRejectedOrComplete",
                "TABLES truncated to 4[0-2].*expected: <> but was"),
        POWER_LOSS_SIMULATED(
                SkipsFsyncSuite.class,
                "logRecoversPrefixAfterPowerLoss",
                "after a power loss|the recovered log matches no state"),
        SHORT_READS(
                IgnoresShortReadsSuite.class,
                "logRecoversPrefixAfterPowerLoss",
                "cannot open after a power loss|corruption after a power loss|the recovered log"
                        + " matches no state"),
        BIT_FLIPS(
                NaiveBlackBoxSuite.class, "stateNeverReturnsCorruptedData", "expected: <> but was"),
        TORN_WRITES(NaiveFaultSuite.class, "tornCommitIsAtomic", "torn at"),
        NO_SPACE(
                HidesNoSpaceSuite.class,
                "stateStaysReadableOnFullDiskAndResumes",
                "a sync succeeded on a full disk"),
        NO_SPACE_FOR_A_RESET(
                PartialResetSuite.class, "resetOnFullDiskLeavesLogUnchanged", "base 500, not in"),
        NO_SPACE_AT_ANY_CALL(
                PartialResetSuite.class,
                "failedLogOperationHasNoEffectOnFullDisk",
                "is out of range"),
        NO_SPACE_REPORTED(
                ReportsFullDiskSuite.class,
                "backgroundWorkIsDeferredOnFullDisk",
                "expected: <\\[\\]> but was: .*NoSpace"),
        USABLE_AFTER_FATAL(
                UsableAfterFatalSuite.class,
                "stateFailsPermanentlyAfterFsyncFailure",
                "FatalException to be thrown, but nothing"),
        ERROR_AT_ANY_CALL(
                UsableAfterFatalSuite.class,
                "stateLosesNoSyncedDataAfterIoError",
                "FatalException to be thrown"),
        FAILED_FSYNC(
                RetriesFsyncSuite.class,
                "logFailsPermanentlyAfterFsyncFailure",
                "was not reported"),
        INTERRUPTS(
                DropsOnInterruptSuite.class,
                "acknowledgedAppendsSurviveInterrupts",
                "is out of range"),
        INSTALL(
                BuffersSnapshotSuite.class,
                "installsSnapshotLargerThanHeap",
                "the child process failed"),
        MEMORY_BUDGET(
                IgnoresMemoryBudgetSuite.class,
                "stateStoreStaysWithinMemoryBudget",
                "the child process failed"),
        COMPOSITION(DropsDeletesSuite.class, "", "I2: ");

        private final Class<?> suite;
        private final String testMethod;
        private final Pattern expectedFailure;

        Mutation(Class<?> suite, String testMethod, String expectedFailure) {
            this.suite = suite;
            this.testMethod = testMethod;
            this.expectedFailure = Pattern.compile(expectedFailure);
        }
    }

    @ParameterizedTest
    @EnumSource
    void tckDetectsFaultyBackend(Mutation mutation) {
        Set<String> executedTests = new ConcurrentSkipListSet<>();
        Set<String> failures = runAndCollectFailures(selector(mutation), executedTests);
        assertFalse(executedTests.isEmpty(), "no test was executed");
        assertFalse(failures.isEmpty(), "all of these passed: " + executedTests);
        assertTrue(
                failures.stream()
                        .anyMatch(message -> mutation.expectedFailure.matcher(message).find()),
                "failed for an unexpected reason: " + failures);
    }

    /**
     * A plugin may implement only the log or only the state store. The provider in these suites
     * implements neither, so the TCK must not open anything.
     */
    @ParameterizedTest
    @ValueSource(classes = {NoPartsFaultSuite.class, NoPartsFullDiskSuite.class})
    void tckSkipsUnimplementedParts(Class<?> suite) {
        Set<String> executedTests = new ConcurrentSkipListSet<>();
        assertEquals(
                Set.of(),
                runAndCollectFailures(DiscoverySelectors.selectClass(suite), executedTests));
        assertFalse(executedTests.isEmpty(), "no test was executed");
    }

    private static DiscoverySelector selector(Mutation mutation) {
        return mutation.testMethod.isEmpty()
                ? DiscoverySelectors.selectClass(mutation.suite)
                : DiscoverySelectors.selectMethod(mutation.suite, findTestMethod(mutation));
    }

    private static Method findTestMethod(Mutation mutation) {
        for (Class<?> type = mutation.suite; type != null; type = type.getSuperclass()) {
            for (Method method : type.getDeclaredMethods()) {
                if (method.getName().equals(mutation.testMethod)) return method;
            }
        }
        throw new AssertionError("no test method " + mutation.testMethod);
    }

    private static Set<String> runAndCollectFailures(
            DiscoverySelector selector, Set<String> executedTests) {
        Set<String> failures = new TreeSet<>();
        LauncherDiscoveryRequest request =
                LauncherDiscoveryRequestBuilder.request().selectors(selector).build();
        LauncherFactory.create()
                .execute(
                        request,
                        new TestExecutionListener() {
                            @Override
                            public void executionFinished(
                                    TestIdentifier test, TestExecutionResult result) {
                                if (!test.isTest()) return;
                                executedTests.add(test.getDisplayName());
                                if (result.getStatus() == TestExecutionResult.Status.FAILED) {
                                    failures.add(
                                            String.valueOf(result.getThrowable().orElse(null)));
                                }
                            }
                        });
        return failures;
    }

    // These names do not end in Test, so that the build does not run the suites directly.

    static final class IgnoresUpperBoundSuite extends StateStoreContract {
        @Override
        protected StorageProvider provider() {
            return new FaultyBackends.IgnoresUpperBound();
        }
    }

    static final class IgnoresReadLimitSuite extends RaftLogContract {
        @Override
        protected StorageProvider provider() {
            return new FaultyBackends.IgnoresReadLimit();
        }
    }

    static final class ThreadConfinedSuite extends RaftLogContract {
        @Override
        protected StorageProvider provider() {
            return new FaultyBackends.ThreadConfined();
        }
    }

    static final class CompletesUnderLockSuite extends RaftLogContract {
        @Override
        protected StorageProvider provider() {
            return new FaultyBackends.CompletesUnderLock();
        }
    }

    static final class OutOfOrderSuite extends RaftLogContract {
        @Override
        protected StorageProvider provider() {
            return new FaultyBackends.CompletesOutOfOrder();
        }
    }

    abstract static class ReopenSuite extends ReopenContract {
        @Override
        protected Map<String, String> smallLogSettings() {
            return Map.of();
        }

        @Override
        protected Map<String, String> smallStateSettings() {
            return Map.of();
        }
    }

    static final class DropsHardStateSuite extends ReopenSuite {
        @Override
        protected StorageProvider provider() {
            return new FaultyBackends.DropsHardState();
        }
    }

    static final class IgnoresHeadMarkerSuite extends ReopenSuite {
        @Override
        protected StorageProvider provider() {
            return new FaultyBackends.IgnoresHeadMarker();
        }
    }

    static final class NaiveReopenSuite extends ReopenSuite {
        @Override
        protected StorageProvider provider() {
            return new NaiveStorageProvider();
        }
    }

    static final class ToleratesTornManifestSuite extends ReopenSuite {
        @Override
        protected StorageProvider provider() {
            return new FaultyBackends.ToleratesTornManifest();
        }
    }

    static final class EarlyAckSuite extends ReopenSuite {
        @Override
        protected StorageProvider provider() {
            return new FaultyBackends.AcknowledgesEarly();
        }
    }

    abstract static class FaultSuite extends FaultContract {
        @Override
        protected Map<String, String> smallLogSettings() {
            return Map.of("segment-bytes", "64KiB", "cache-bytes", "2KiB");
        }

        @Override
        protected Map<String, String> smallStateSettings() {
            return Map.of("memtable-bytes", "4KiB", "block-bytes", "256");
        }
    }

    static final class SkipsFsyncSuite extends FaultSuite {
        @Override
        protected StorageProvider provider() {
            return new FaultyBackends.SkipsFsync();
        }
    }

    static final class IgnoresShortReadsSuite extends FaultSuite {
        @Override
        protected StorageProvider provider() {
            return new FaultyBackends.IgnoresShortReads();
        }
    }

    abstract static class FullDiskSuite extends FullDiskContract {
        @Override
        protected Map<String, String> smallLogSettings() {
            return Map.of("segment-bytes", "64KiB", "cache-bytes", "2KiB");
        }

        @Override
        protected Map<String, String> smallStateSettings() {
            return Map.of("memtable-bytes", "4KiB", "block-bytes", "256");
        }
    }

    static final class NoPartsFaultSuite extends FaultSuite {
        @Override
        protected StorageProvider provider() {
            return new FaultyBackends.NoParts();
        }
    }

    static final class NoPartsFullDiskSuite extends FullDiskSuite {
        @Override
        protected StorageProvider provider() {
            return new FaultyBackends.NoParts();
        }
    }

    static final class HidesNoSpaceSuite extends FullDiskSuite {
        @Override
        protected StorageProvider provider() {
            return new FaultyBackends.HidesNoSpace();
        }
    }

    static final class PartialResetSuite extends FullDiskSuite {
        @Override
        protected StorageProvider provider() {
            return new FaultyBackends.PartialReset();
        }
    }

    static final class ReportsFullDiskSuite extends FullDiskSuite {
        @Override
        protected StorageProvider provider() {
            return new FaultyBackends.ReportsFullDisk();
        }
    }

    static final class UsableAfterFatalSuite extends FaultSuite {
        @Override
        protected StorageProvider provider() {
            return new FaultyBackends.UsableAfterFatal();
        }
    }

    static final class RetriesFsyncSuite extends FaultSuite {
        @Override
        protected StorageProvider provider() {
            return new FaultyBackends.RetriesFsync();
        }
    }

    static final class NaiveFaultSuite extends FaultSuite {
        @Override
        protected StorageProvider provider() {
            return new NaiveStorageProvider();
        }
    }

    static final class NaiveBlackBoxSuite extends BlackBoxContract {
        @Override
        protected StorageProvider provider() {
            return new NaiveStorageProvider();
        }
    }

    static final class DropsOnInterruptSuite extends InterruptContract {
        @Override
        protected StorageProvider provider() {
            return new FaultyBackends.DropsAppendOnInterrupt();
        }
    }

    static final class BuffersSnapshotSuite extends SnapshotInstallContract {
        @Override
        protected StorageProvider provider() {
            return new FaultyBackends.BuffersSnapshot();
        }

        @Override
        protected Map<String, String> smallHeapSettings() {
            return Map.of("memtable-bytes", "4MiB", "cache-bytes", "4MiB");
        }
    }

    static final class IgnoresMemoryBudgetSuite extends ResourceContract {
        @Override
        protected StorageProvider provider() {
            return new FaultyBackends.IgnoresMemoryBudget();
        }
    }

    static final class DropsDeletesSuite extends CompositionContract {
        @Override
        protected List<StorageProvider> providers() {
            return List.of(new FaultyBackends.DropsDeletes());
        }

        @Override
        protected Map<String, String> smallFileSettings(StorageProvider provider, Part part) {
            return Map.of();
        }
    }
}
