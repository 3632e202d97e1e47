package io.quorate.spi.storage.tck;

import static io.quorate.spi.storage.tck.RaftLogContract.await;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider.Part;
import io.quorate.spi.storage.WriteBatch;
import io.quorate.spi.storage.tck.SimulatedDisk.Operation;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * Fault-injection tests: power loss, torn writes, I/O errors, bit flips and short reads. They
 * require that all file access of the backend goes through {@link FileIo}.
 */
public abstract class FaultContract extends SimulatedDiskContract {
    private static final int BIT_FLIP_TRIALS = 300;

    private static boolean succeeded(CompletableFuture<Void> future) {
        return future.isDone() && !future.isCompletedExceptionally();
    }

    // ---- power loss ----

    /**
     * The expected content of a log after each operation, and the futures that acknowledge the
     * operations.
     */
    private static final class LogHistory {
        final List<LogModel> states = new ArrayList<>(); // element 0 is the initial state
        final List<CompletableFuture<Void>> futures = new ArrayList<>();

        LogHistory(LogModel start) {
            states.add(start);
        }

        int lastAcknowledgedStep() {
            int last = 0;
            for (int i = 0; i < futures.size(); i++) if (succeeded(futures.get(i))) last = i + 1;
            return last;
        }
    }

    @Test
    @Tag("T2")
    @Tag("T22")
    void logRecoversPrefixAfterPowerLoss() {
        Seeds.forEachSeed(
                150,
                seed -> {
                    Random random = new Random(seed);
                    SimulatedDisk disk = new SimulatedDisk();
                    if (random.nextBoolean()) disk.enableShortReads(seed);
                    LogHistory history = null;
                    LogModel expected = null;
                    for (int incarnation = 0; incarnation < 4; incarnation++) {
                        LogHistory latestHistory = runLogUntilPowerLoss(disk, random, expected);
                        // Unsynced data that survived a kill counts as durable only after the log
                        // has been reopened.
                        if (latestHistory != null) history = latestHistory;
                        disk = random.nextInt(4) == 0 ? disk.afterKill() : disk.crash(random);
                        if (history != null) expected = assertRecovers(disk, history, random);
                    }
                });
    }

    /**
     * Runs random operations until the power fails. Returns null if it failed before the log was
     * open.
     */
    private @Nullable LogHistory runLogUntilPowerLoss(
            SimulatedDisk disk, Random random, @Nullable LogModel expected) {
        disk.powerOffAfter(random.nextInt(random.nextBoolean() ? 30 : 300));
        RaftLog log;
        try {
            log = openLog(disk);
        } catch (StorageException.CorruptionException e) {
            throw new AssertionError("corruption after a power loss", e);
        } catch (StorageException e) {
            assertTrue(disk.isPoweredOff(), "open failed without a power loss: " + e);
            return null;
        }
        LogHistory history = null;
        try {
            LogModel model = LogModel.of(log);
            if (expected != null) assertEquals("", expected.difference(log));
            history = new LogHistory(model);
            for (int step = 0; step < 200 && !disk.isPoweredOff(); step++) {
                runRandomLogStep(log, history, random);
            }
        } catch (StorageException e) {
            assertTrue(disk.isPoweredOff(), "failed without a power loss: " + e);
        } finally {
            if (history != null) history.futures.forEach(SimulatedDiskContract::awaitCompletion);
            closeIgnoringFailure(log);
        }
        return history;
    }

    private static void runRandomLogStep(RaftLog log, LogHistory history, Random random) {
        LogModel before = history.states.getLast();
        List<CompletableFuture<Void>> futures = new ArrayList<>();
        LogModel after = before.randomStep(random, log, history.states::add, futures::add);
        if (after == before) return;
        // A reset is durable on return, whereas a compaction is never acknowledged.
        boolean isReset = futures.isEmpty() && after.base() != before.base();
        CompletableFuture<Void> future =
                futures.isEmpty()
                        ? isReset
                                ? CompletableFuture.completedFuture(null)
                                : CompletableFuture.failedFuture(
                                        new IOException("never acknowledged"))
                        : futures.getFirst();
        history.futures.add(future);
        if (random.nextInt(4) == 0) awaitCompletion(future);
    }

    /**
     * Opens a copy of the disk, asserts that the log matches the last acknowledged state or a later
     * one, and returns its content.
     */
    private LogModel assertRecovers(SimulatedDisk disk, LogHistory history, Random random) {
        SimulatedDisk diskCopy = disk.copy();
        RaftLog log;
        try {
            log = openLog(diskCopy);
        } catch (StorageException e) {
            throw new AssertionError("cannot open after a power loss", e);
        }
        try {
            String difference = "";
            for (int i = history.states.size() - 1; i >= history.lastAcknowledgedStep(); i--) {
                LogModel state = history.states.get(i);
                // A later compaction may or may not have taken effect.
                LogModel compacted = state.compact(history.states.getLast().compactedIndex());
                difference =
                        (compacted.lastIndex() < compacted.compactedIndex() ? state : compacted)
                                .difference(log);
                if (difference.isEmpty()) return LogModel.of(log);
            }
            throw new AssertionError(
                    "the recovered log matches no state in ["
                            + history.lastAcknowledgedStep()
                            + ", "
                            + (history.states.size() - 1)
                            + "]: "
                            + difference);
        } finally {
            log.close();
        }
    }

    @Test
    @Tag("T1")
    @Tag("T4")
    void stateRecoversToCommitAfterPowerLoss() {
        Seeds.forEachSeed(
                60,
                seed -> {
                    Random random = new Random(seed);
                    SimulatedDisk disk = new SimulatedDisk();
                    if (random.nextBoolean()) disk.enableShortReads(seed);
                    StateHistory history = null;
                    StateModel expected = null;
                    for (int incarnation = 0; incarnation < 4; incarnation++) {
                        StateHistory latestHistory = runStateUntilPowerLoss(disk, random, expected);
                        if (latestHistory != null) history = latestHistory;
                        disk = random.nextInt(4) == 0 ? disk.afterKill() : disk.crash(random);
                        if (history != null) expected = assertRecovers(disk, history);
                    }
                });
    }

    private static final class StateHistory {
        final List<StateModel> commits = new ArrayList<>();
        final Map<Integer, CompletableFuture<Void>> syncFutures = new java.util.TreeMap<>();

        int lastDurableCommit() {
            int last = 0;
            for (var sync : syncFutures.entrySet()) {
                if (succeeded(sync.getValue())) last = sync.getKey();
            }
            return last;
        }
    }

    private @Nullable StateHistory runStateUntilPowerLoss(
            SimulatedDisk disk, Random random, @Nullable StateModel expected) {
        disk.powerOffAfter(random.nextInt(random.nextBoolean() ? 60 : 600));
        StateStore store;
        try {
            store = openState(disk);
        } catch (StorageException.CorruptionException e) {
            throw new AssertionError("corruption after a power loss", e);
        } catch (StorageException e) {
            assertTrue(disk.isPoweredOff(), "open failed without a power loss: " + e);
            return null;
        }
        StateHistory history = new StateHistory();
        try {
            StateModel model = StateModel.of(store);
            if (expected != null) assertEquals("", expected.difference(store));
            history.commits.add(model);
            for (int step = 0; step < 250 && !disk.isPoweredOff(); step++) {
                model =
                        model.randomStep(
                                random,
                                store,
                                history.commits::add,
                                (future, position) -> recordSync(history, future, random));
            }
        } catch (StorageException e) {
            assertTrue(disk.isPoweredOff(), "failed without a power loss: " + e);
        } finally {
            history.syncFutures.values().forEach(SimulatedDiskContract::awaitCompletion);
            closeIgnoringFailure(store);
        }
        return history.commits.isEmpty() ? null : history;
    }

    private static void recordSync(
            StateHistory history, CompletableFuture<Void> future, Random random) {
        history.syncFutures.put(history.commits.size() - 1, future);
        if (random.nextBoolean()) awaitCompletion(future);
    }

    private StateModel assertRecovers(SimulatedDisk disk, StateHistory history) {
        StateStore store;
        try {
            store = openState(disk.copy());
        } catch (StorageException e) {
            throw new AssertionError("cannot open after a power loss", e);
        }
        try {
            String difference = "";
            for (int i = history.commits.size() - 1; i >= history.lastDurableCommit(); i--) {
                difference = history.commits.get(i).difference(store);
                if (difference.isEmpty()) {
                    store.verify();
                    return history.commits.get(i);
                }
            }
            throw new AssertionError(
                    "the recovered state matches no commit from "
                            + history.lastDurableCommit()
                            + " onward: "
                            + difference);
        } finally {
            store.close();
        }
    }

    @Test
    void commitsDuringDefragmentationSurvivePowerLoss() {
        Seeds.forEachSeed(
                6,
                seed -> {
                    SimulatedDisk disk = new SimulatedDisk();
                    StateStore store = openState(disk);
                    await(PowerCuts.WORKLOAD.commit(store, 1, Durability.SYNC));
                    long durable = PowerCuts.commitDuringDefragmentation(store);
                    disk.powerOffAfter(0);
                    closeIgnoringFailure(store);
                    try (StateStore reopened = openState(disk.crash(new Random(seed)))) {
                        PowerCuts.WORKLOAD.assertRecovered(reopened, durable);
                    }
                });
    }

    // ---- torn writes ----

    /** A store that splits a batch has written only a part of it at one of its last syncs. */
    @ParameterizedTest
    @EnumSource
    @FullRunOnly
    void hugeBatchIsAtomicAtItsSyncs(Part part) {
        Workload workload = Workload.HUGE_BATCHES;
        SimulatedDisk disk = new SimulatedDisk();
        if (part == Part.LOG) {
            try (RaftLog log = openLog(defaultEnv(disk))) {
                log.initialize(Workload.IDENTITY);
                await(workload.append(log, 1));
                for (SimulatedDisk image : imagesAtSyncs(disk, () -> workload.append(log, 2))) {
                    try (RaftLog reopened = openLog(defaultEnv(image))) {
                        workload.assertRecovered(reopened, 1);
                    }
                }
            }
            return;
        }
        try (StateStore store = openState(defaultEnv(disk))) {
            await(workload.commit(store, 1, Durability.SYNC));
            for (SimulatedDisk image :
                    imagesAtSyncs(disk, () -> workload.commit(store, 2, Durability.SYNC))) {
                try (StateStore reopened = openState(defaultEnv(image))) {
                    workload.assertRecovered(reopened, 1);
                }
            }
        }
    }

    /** Returns what a killed process would leave at each of the last six syncs of a write. */
    private static List<SimulatedDisk> imagesAtSyncs(
            SimulatedDisk disk, Supplier<CompletableFuture<Void>> write) {
        List<SimulatedDisk> images = new CopyOnWriteArrayList<>();
        disk.injectFaults((operation, path) -> {
            if (!operation.isSync()) return;
            images.add(disk.copy());
            if (images.size() > 6) images.removeFirst();
        });
        await(write.get());
        disk.injectFaults((operation, path) -> {});
        return List.copyOf(images);
    }

    @Test
    @Tag("T22")
    void tornAppendIsAtomic() {
        for (int k = 0; k < 4; k++) {
            SimulatedDisk disk = new SimulatedDisk();
            RaftLog log = openLog(disk);
            fillLog(log, 3);
            LogModel model = LogModel.of(log);
            failNthSync(disk, k);
            LogModel durableState = model;
            StorageException fatalFailure = null;
            while (fatalFailure == null) {
                durableState = model;
                LogEntry last = RaftLogContract.entry(model.lastIndex() + 1, 1, 700);
                model = model.append(List.of(last), new HardState(1, 0, model.lastIndex()));
                fatalFailure = tryAppend(log, 700);
            }
            disk.injectFaults((operation, path) -> {});
            LogModel stateWithTornBatch = model;
            closeIgnoringFailure(log);
            int unsyncedBytes = disk.unsyncedBytes();
            for (int tornOffset = 0;
                    tornOffset <= unsyncedBytes;
                    tornOffset += 1 + unsyncedBytes / Seeds.repetitions(150)) {
                try (RaftLog reopened = openLog(disk.crashWithTornWrite(tornOffset))) {
                    String difference = durableState.difference(reopened);
                    if (!difference.isEmpty()) {
                        assertEquals("", stateWithTornBatch.difference(reopened));
                    }
                }
            }
        }
    }

    @Test
    @Tag("T1")
    void tornCommitIsAtomic() {
        for (int k = 0; k < 6; k++) {
            SimulatedDisk disk = new SimulatedDisk();
            StateStore store = openState(disk);
            Random random = new Random(k);
            List<StateModel> commits = new ArrayList<>();
            StateModel model = StateModel.of(store);
            commits.add(model);
            failNthSync(disk, k + 2);
            int lastDurableCommit = 0;
            try {
                while (true) {
                    model = model.randomStep(random, store, commits::add, (future, position) -> {});
                    LogPosition position =
                            new LogPosition(model.applied().index() + 1, model.applied().term());
                    model = new StateModel(position, model.keyspaces());
                    commits.add(model);
                    CompletableFuture<Void> syncFuture =
                            store.commit(new WriteBatch(), position, Durability.SYNC);
                    awaitCompletion(syncFuture);
                    if (syncFuture.isCompletedExceptionally()) break;
                    lastDurableCommit = commits.size() - 1;
                }
            } catch (StorageException.FatalException e) {
                // Thrown by a random step that syncs internally.
            }
            disk.injectFaults((operation, path) -> {});
            closeIgnoringFailure(store);
            int unsyncedBytes = disk.unsyncedBytes();
            for (int tornOffset = 0;
                    tornOffset <= unsyncedBytes;
                    tornOffset += 1 + unsyncedBytes / Seeds.repetitions(60)) {
                try (StateStore reopened = openState(disk.crashWithTornWrite(tornOffset))) {
                    boolean matchesCommit = false;
                    for (StateModel commit : commits.subList(lastDurableCommit, commits.size())) {
                        matchesCommit |= commit.difference(reopened).isEmpty();
                    }
                    assertTrue(matchesCommit, "torn at " + tornOffset + " of " + unsyncedBytes);
                }
            }
        }
    }

    // ---- entries that are not yet durable ----

    /** Blocks the fsync until the compaction has been rejected. */
    @Test
    void compactRejectsIndexAboveDurableIndex() {
        SimulatedDisk disk = new SimulatedDisk();
        RaftLog log = openLog(disk);
        fillLog(log, 3);
        CompletableFuture<Void> releaseSync = new CompletableFuture<>();
        disk.injectFaults((operation, path) -> {
            if (operation.isSync()) awaitCompletion(releaseSync);
        });
        CompletableFuture<Void> appendFuture = log.append(RaftLogContract.entries(4, 6, 1), null);
        try {
            assertEquals(6, log.lastIndex());
            assertEquals(3, log.durableIndex());
            assertThrows(IllegalArgumentException.class, () -> log.compact(4));
            log.compact(3);
        } finally {
            releaseSync.complete(null);
        }
        RaftLogContract.await(appendFuture);
        log.compact(4);
        assertEquals(4, log.baseIndex());
        log.close();
    }

    @Test
    @FullRunOnly
    void replacementLowersDurableIndexUntilItIsSynced() {
        SimulatedDisk disk = new SimulatedDisk();
        try (RaftLog log = openLog(disk)) {
            RaftLogContract.await(log.append(RaftLogContract.entries(1, 6, 1), null));
            CompletableFuture<Void> releaseSync = new CompletableFuture<>();
            disk.injectFaults((operation, path) -> {
                if (operation.isSync()) awaitCompletion(releaseSync);
            });
            CompletableFuture<Void> pending = log.append(RaftLogContract.entries(4, 6, 2), null);
            try {
                assertEquals(3, log.durableIndex());
            } finally {
                releaseSync.complete(null);
            }
            RaftLogContract.await(pending);
            assertEquals(6, log.durableIndex());
        }
    }

    // ---- calls that must not wait for the disk ----

    @Test
    @FullRunOnly
    void termPerformsNoIo() {
        SimulatedDisk disk = new SimulatedDisk();
        try (RaftLog log = openLog(disk)) {
            fillLog(log, 30);
        }
        try (RaftLog log = openLog(disk)) {
            AtomicInteger reads = new AtomicInteger();
            Thread caller = Thread.currentThread();
            disk.injectFaults((operation, path) -> {
                if (Thread.currentThread() == caller) reads.incrementAndGet();
            });
            for (long i = 1; i <= 30; i++) assertEquals(1, log.term(i));
            assertEquals(0, reads.get(), "disk operations");
        }
    }

    @Test
    @FullRunOnly
    void defragmentDoesNotBlockViews() {
        SimulatedDisk disk = new SimulatedDisk();
        try (StateStore store = openState(disk)) {
            for (long n = 1; n <= 4; n++) Workload.SMALL_BATCHES.write(store, n);
            CompletableFuture<Void> syncing = new CompletableFuture<>();
            CompletableFuture<Void> releaseSync = new CompletableFuture<>();
            disk.injectFaults((operation, path) -> {
                if (operation.isSync() && syncing.complete(null)) {
                    awaitCompletion(releaseSync);
                }
            });
            CompletableFuture<Void> defragment = Races.start(store::defragment);
            await(CompletableFuture.anyOf(syncing, defragment));
            CompletableFuture<Void> view = Races.start(() -> store.view().close());
            awaitCompletion(view.orTimeout(20, TimeUnit.SECONDS));
            releaseSync.complete(null);
            await(defragment);
            assertDoesNotThrow(view::join, "a view failed, or timed out because it was blocked");
        }
    }

    // ---- I/O errors ----

    @Test
    void logFailsPermanentlyAfterFsyncFailure() {
        for (int k = 0; k < 6; k++) {
            SimulatedDisk disk = new SimulatedDisk();
            RaftLog log = openLog(disk);
            fillLog(log, 2);
            LogModel durableState = LogModel.of(log);
            failNthSync(disk, k);
            StorageException fatalFailure = null;
            for (int i = 0; i < 400 && fatalFailure == null; i++) {
                try {
                    durableState = LogModel.of(log);
                    fatalFailure = tryAppend(log, 1000);
                } catch (StorageException.FatalException e) {
                    fatalFailure = e; // a background thread failed between two appends
                }
            }
            assertTrue(fatalFailure != null, "the failure of fsync " + k + " was not reported");
            disk.injectFaults((operation, path) -> {});
            assertPermanentlyFailed(log);
            closeIgnoringFailure(log);
            RaftLog reopened = openLog(disk.crash(new Random(k)));
            long lastIndex = reopened.lastIndex();
            assertTrue(
                    lastIndex == durableState.lastIndex()
                            || lastIndex == durableState.lastIndex() + 1,
                    "the failed batch must be either complete or absent");
            reopened.close();
        }
    }

    private static void failNthSync(SimulatedDisk disk, int skippedSyncs) {
        AtomicInteger countdown = new AtomicInteger(skippedSyncs);
        disk.injectFaults((operation, path) -> {
            if (operation.isSync() && countdown.getAndDecrement() == 0) {
                throw new IOException("Input/output error (simulated)");
            }
        });
    }

    @Test
    void stateFailsPermanentlyAfterFsyncFailure() {
        for (int k = 0; k < 8; k++) {
            SimulatedDisk disk = new SimulatedDisk();
            StateStore store = openState(disk);
            Random random = new Random(k);
            StateModel model = StateModel.of(store);
            failNthSync(disk, k);
            boolean failed = false;
            for (int i = 0; i < 40 && !failed; i++) {
                WriteBatch batch = new WriteBatch();
                byte[] key = {(byte) i};
                batch.put(StateStoreContract.KEYS, key, key);
                try {
                    CompletableFuture<Void> future =
                            store.commit(batch, new LogPosition(i + 1, 1), Durability.SYNC);
                    awaitCompletion(future);
                    failed = future.isCompletedExceptionally();
                    if (failed) {
                        assertTrue(
                                future.exceptionNow() instanceof StorageException.FatalException);
                    }
                } catch (StorageException.FatalException e) {
                    failed = true;
                }
            }
            assertTrue(failed, "the failure of fsync " + k + " was not reported");
            disk.injectFaults((operation, path) -> {});
            assertPermanentlyFailed(store);
            closeIgnoringFailure(store);
            StateStore reopened = openState(disk.crash(random));
            reopened.verify();
            reopened.close();
        }
    }

    /** Asserts that every method fails, even though the disk works again. */
    private static void assertPermanentlyFailed(RaftLog log) {
        HardState state = new HardState(9, 9, 0);
        assertThrows(StorageException.FatalException.class, () -> log.append(List.of(), state));
        assertThrows(StorageException.FatalException.class, () -> log.read(1, 2, 1));
        assertThrows(StorageException.FatalException.class, () -> log.reset(1 << 20, 9));
        assertThrows(StorageException.FatalException.class, () -> log.compact(1));
        assertThrows(StorageException.FatalException.class, log::durableIndex);
        assertThrows(StorageException.FatalException.class, log::lastIndex);
        assertThrows(StorageException.FatalException.class, log::hardState);
    }

    private static void assertPermanentlyFailed(StateStore store) {
        LogPosition laterPosition = new LogPosition(1 << 20, 9);
        assertThrows(StorageException.FatalException.class, store::view);
        assertThrows(StorageException.FatalException.class, store::applied);
        assertThrows(StorageException.FatalException.class, store::durableApplied);
        assertThrows(
                StorageException.FatalException.class,
                () -> store.commit(new WriteBatch(), laterPosition, Durability.LAZY));
        assertThrows(
                StorageException.FatalException.class,
                () -> store.beginInstall(laterPosition).commit());
        assertThrows(StorageException.FatalException.class, store::defragment);
        assertThrows(StorageException.FatalException.class, store::verify);
    }

    /**
     * Makes one operation of the given kind fail, after {@code skippedOperations} of them have
     * succeeded. Returns a countdown that becomes negative once the failure has been injected.
     */
    private static AtomicInteger failOnce(
            SimulatedDisk disk, Operation kind, int skippedOperations) {
        AtomicInteger countdown = new AtomicInteger(skippedOperations);
        disk.injectFaults((operation, path) -> {
            if (operation == kind && countdown.getAndDecrement() == 0) {
                throw new IOException("Input/output error (simulated)");
            }
        });
        return countdown;
    }

    @ParameterizedTest
    @EnumSource
    void logLosesNoAcknowledgedDataAfterIoError(Operation operation) {
        Seeds.forEachFaultPoint(k -> runLogWithErrorAt(operation, k));
    }

    /** Returns false if no error was injected because the run had too few such operations. */
    private boolean runLogWithErrorAt(Operation operation, int faultPoint) {
        SimulatedDisk disk = new SimulatedDisk();
        AtomicInteger countdown = failOnce(disk, operation, faultPoint);
        Random random = new Random(faultPoint);
        TestStorageEnv env = logEnv(disk);
        LogHistory history = null;
        RaftLog log = null;
        try {
            log = openLog(env);
            history = new LogHistory(LogModel.of(log));
            for (int step = 0; step < 150; step++) {
                runRandomLogStep(log, history, random);
                if (step % 10 == 0) assertEquals("", history.states.getLast().difference(log));
            }
        } catch (StorageException.FatalException e) {
            if (log != null) assertPermanentlyFailed(log);
        }
        if (history != null) history.futures.forEach(SimulatedDiskContract::awaitCompletion);
        if (log != null && !env.reportedFailures().isEmpty()) assertPermanentlyFailed(log);
        if (log != null) closeIgnoringFailure(log);
        disk.injectFaults((any, path) -> {});
        if (history == null) openLog(disk.crash(random)).close();
        else assertRecovers(disk.crash(random), history, random);
        return countdown.get() < 0;
    }

    @ParameterizedTest
    @EnumSource
    void stateLosesNoSyncedDataAfterIoError(Operation operation) {
        Seeds.forEachFaultPoint(k -> runStateWithErrorAt(operation, k));
    }

    private boolean runStateWithErrorAt(Operation operation, int faultPoint) {
        SimulatedDisk disk = new SimulatedDisk();
        AtomicInteger countdown = failOnce(disk, operation, faultPoint);
        Random random = new Random(faultPoint);
        TestStorageEnv env = stateEnv(disk);
        StateHistory history = new StateHistory();
        StateStore store = null;
        try {
            store = openState(env);
            StateModel model = StateModel.of(store);
            history.commits.add(model);
            for (int step = 0; step < 150; step++) {
                model =
                        model.randomStep(
                                random,
                                store,
                                history.commits::add,
                                (future, position) -> recordSync(history, future, random));
                if (step % 10 == 0) assertEquals("", model.difference(store));
            }
        } catch (StorageException.FatalException e) {
            if (store != null) assertPermanentlyFailed(store);
        }
        history.syncFutures.values().forEach(SimulatedDiskContract::awaitCompletion);
        if (store != null && !env.reportedFailures().isEmpty()) assertPermanentlyFailed(store);
        if (store != null) closeIgnoringFailure(store);
        disk.injectFaults((any, path) -> {});
        if (history.commits.isEmpty()) openState(disk.crash(random)).close();
        else assertRecovers(disk.crash(random), history);
        return countdown.get() < 0;
    }

    // ---- bit flips ----

    @Test
    @Tag("T21")
    void logNeverReturnsDataWithFlippedBits() {
        SimulatedDisk disk = new SimulatedDisk();
        RaftLog log = openLog(disk);
        Random workloadRandom = new Random(11);
        for (int i = 1; i <= 120; i++) {
            RaftLogContract.await(
                    log.append(
                            List.of(RaftLogContract.entry(i, 1, workloadRandom.nextInt(2000))),
                            new HardState(1, 1, i - 1)));
        }
        LogModel model = LogModel.of(log);
        log.close();
        AtomicInteger lastBatchLostCount = new AtomicInteger();
        AtomicInteger detectedCount = new AtomicInteger();
        Seeds.forEachSeed(
                BIT_FLIP_TRIALS,
                seed -> {
                    SimulatedDisk corruptedDisk = disk.copy();
                    flipRandomBit(corruptedDisk, new Random(seed));
                    String difference;
                    try {
                        try (RaftLog reopened = openLog(corruptedDisk)) {
                            difference = model.difference(reopened);
                            // Corruption of the last synced batch is indistinguishable from a torn
                            // write.
                            if (reopened.lastIndex() == 119) {
                                difference = "";
                                lastBatchLostCount.incrementAndGet();
                            }
                        }
                    } catch (StorageException.CorruptionException e) {
                        detectedCount.incrementAndGet();
                        difference = "";
                    }
                    assertEquals("", difference);
                });
        assertTrue(
                lastBatchLostCount.get() < Seeds.scaled(BIT_FLIP_TRIALS) / 10,
                lastBatchLostCount + " trials lost the last batch");
    }

    @Test
    @Tag("T21")
    void stateNeverReturnsDataWithFlippedBits() {
        SimulatedDisk disk = new SimulatedDisk();
        StateStore store = openState(disk);
        Random random = new Random(12);
        StateModel model = StateModel.of(store);
        for (int i = 0; i < 150; i++) model = model.randomStep(random, store);
        byte[] value = RaftLogContract.entry(1, 1, 64).data();
        StateModel expected = model.withPut(StateStoreContract.KEYS, WriterProcess.key(1), value);
        WriteBatch batch = new WriteBatch();
        batch.put(StateStoreContract.KEYS, WriterProcess.key(1), value);
        store.commit(batch, expected.applied(), Durability.SYNC).join();
        store.close();
        AtomicInteger detectedCount = new AtomicInteger();
        Seeds.forEachSeed(
                BIT_FLIP_TRIALS,
                seed -> {
                    SimulatedDisk corruptedDisk = disk.copy();
                    flipRandomBit(corruptedDisk, new Random(seed));
                    if (detects(corruptedDisk, expected)) detectedCount.incrementAndGet();
                });
        // Random flips may all miss the live data.
        for (Path path : disk.files().keySet()) {
            for (int at : StoredValues.findBytes(disk.content(path), value)) {
                disk.flipBit(path, at, 0);
            }
        }
        assertTrue(detects(disk, expected) || detectedCount.get() > 0, "no bit flip was detected");
    }

    /** Returns true if the store reports corruption, and otherwise asserts that it is intact. */
    private boolean detects(SimulatedDisk disk, StateModel expected) {
        try (StateStore store = openState(disk)) {
            assertEquals("", expected.difference(store));
            store.verify();
            return false;
        } catch (StorageException.CorruptionException e) {
            return true;
        }
    }

    private static void flipRandomBit(SimulatedDisk disk, Random random) {
        List<Path> paths = new ArrayList<>();
        disk.files()
                .forEach((path, size) -> {
                    if (size > 0) paths.add(path);
                });
        Path path = paths.get(random.nextInt(paths.size()));
        disk.flipBit(
                path,
                random.nextInt(Objects.requireNonNull(disk.files().get(path))),
                random.nextInt(8));
    }
}
