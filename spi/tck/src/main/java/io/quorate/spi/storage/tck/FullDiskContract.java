package io.quorate.spi.storage.tck;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.WriteBatch;
import io.quorate.spi.storage.tck.SimulatedDisk.Operation;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Full-disk tests. While the disk is full, a backend must fail writes with {@link
 * StorageException.NoSpaceException}, lose no data and report no fatal failure. It must resume
 * without a restart once space is available. The tests require that all file access of the backend
 * goes through {@link FileIo}.
 */
public abstract class FullDiskContract extends SimulatedDiskContract {
    /** Number of times that an operation is attempted while the disk is full. */
    private static final int ATTEMPTS = 5;

    /** Makes all allocating operations fail after the first {@code allowedAllocations}. */
    private static void failAllocationsAfter(SimulatedDisk disk, int allowedAllocations) {
        AtomicInteger countdown = new AtomicInteger(allowedAllocations);
        disk.injectFaults((operation, path) -> {
            if (operation.allocates() && countdown.getAndDecrement() <= 0) throw diskFull();
        });
    }

    /** Makes all writes fail, including overwrites, as on a full copy-on-write file system. */
    private static void failAllWrites(SimulatedDisk disk) {
        disk.injectFaults((operation, path) -> {
            if (operation.allocates() || operation == Operation.OVERWRITE) throw diskFull();
        });
    }

    private static void stopInjectingFaults(SimulatedDisk disk) {
        disk.injectFaults((operation, path) -> {});
    }

    private static FileIo.DiskFullException diskFull() {
        return new FileIo.DiskFullException("no space (simulated)", null);
    }

    /**
     * Makes one operation of the given kind fail with a full disk, after {@code skippedOperations}
     * of them have succeeded. Returns a countdown that becomes negative once the failure has been
     * injected.
     */
    private static AtomicInteger failOnce(
            SimulatedDisk disk, Operation kind, int skippedOperations) {
        AtomicInteger countdown = new AtomicInteger(skippedOperations);
        disk.injectFaults((operation, path) -> {
            if (operation == kind && countdown.getAndDecrement() == 0) throw diskFull();
        });
        return countdown;
    }

    /** Waits for an append and rethrows its failure. */
    private static void awaitDurable(CompletableFuture<Void> future) {
        awaitCompletion(future);
        if (future.isCompletedExceptionally()) throw (StorageException) future.exceptionNow();
    }

    // ---- Raft log ----

    @Test
    @Tag("T22")
    void logRejectsAppendsOnFullDiskAndResumes() {
        for (int k = 0; k < 12; k++) {
            SimulatedDisk disk = new SimulatedDisk();
            RaftLog log = openLog(disk);
            fillLog(log, 3);
            failAllocationsAfter(disk, k);
            LogModel before = LogModel.of(log);
            StorageException failure = null;
            for (int i = 0; i < 400 && failure == null; i++) {
                before = LogModel.of(log);
                failure = tryAppend(log, 3000);
            }
            assertNotNull(failure, "appends never failed on a full disk");
            assertRejectsAppends(log, before);
            stopInjectingFaults(disk);
            assertResumes(log, disk);
        }
    }

    @Test
    @Tag("T22")
    void logRollsBackBatchesWhenWritesFail() {
        SimulatedDisk disk = new SimulatedDisk();
        RaftLog log = openLog(disk);
        fillLog(log, 3);
        LogModel before = LogModel.of(log);
        failAllWrites(disk);
        assertRejectsAppends(log, before);
        stopInjectingFaults(disk);
        assertResumes(log, disk);
    }

    @ParameterizedTest
    @EnumSource(names = {"CREATE", "OVERWRITE", "EXTEND", "PREALLOCATE", "RENAME"})
    @Tag("T22")
    void failedLogOperationHasNoEffectOnFullDisk(Operation operation) {
        Seeds.forEachFaultPoint(k -> runLogWithNoSpaceAt(operation, k));
    }

    /** Returns false if no failure was injected because the run had too few such operations. */
    private boolean runLogWithNoSpaceAt(Operation operation, int faultPoint) {
        SimulatedDisk disk = new SimulatedDisk();
        TestStorageEnv env = logEnv(disk);
        RaftLog log = openLog(env);
        AtomicInteger countdown = failOnce(disk, operation, faultPoint);
        Random random = new Random(faultPoint);
        LogModel model = LogModel.of(log);
        for (int step = 0; step < 150; step++) {
            LogModel before = model;
            try {
                model =
                        before.randomStep(
                                random, log, ignored -> {}, FullDiskContract::awaitDurable);
            } catch (StorageException.NoSpaceException e) {
                assertEquals("", before.difference(log));
            }
        }
        model.assertMatches(log);
        assertEquals(List.of(), env.reportedFailures());
        SimulatedDisk crashedDisk = disk.crash(random);
        closeIgnoringFailure(log);
        RaftLog reopened = openLog(crashedDisk);
        assertEquals("", model.difference(reopened));
        reopened.close();
        return countdown.get() < 0;
    }

    private static void assertRejectsAppends(RaftLog log, LogModel before) {
        for (int i = 0; i < ATTEMPTS; i++) {
            assertInstanceOf(StorageException.NoSpaceException.class, tryAppend(log, 3000));
            assertEquals("", before.difference(log));
            assertEquals(log.lastIndex(), log.durableIndex());
        }
    }

    /** Appends more entries and asserts that they survive a reopen. */
    private void assertResumes(RaftLog log, SimulatedDisk disk) {
        fillLog(log, 40);
        LogModel after = LogModel.of(log);
        log.close();
        RaftLog reopened = openLog(disk);
        assertEquals("", after.difference(reopened));
        reopened.close();
    }

    @Test
    @Tag("T22")
    void resetOnFullDiskLeavesLogUnchanged() {
        SimulatedDisk disk = new SimulatedDisk();
        RaftLog log = openLog(disk);
        fillLog(log, 20);
        LogModel before = LogModel.of(log);
        failAllWrites(disk);
        for (int i = 0; i < ATTEMPTS; i++) {
            assertThrows(StorageException.NoSpaceException.class, () -> log.reset(500, 4));
            assertEquals("", before.difference(log));
            assertEquals(20, log.durableIndex());
        }
        stopInjectingFaults(disk);
        fillLog(log, 1);
        assertEquals(21, log.durableIndex());
        log.reset(500, 4);
        assertEquals(500, log.baseIndex());
        assertResumes(log, disk);
    }

    @Test
    @Tag("T22")
    void initializeOnFullDiskLeavesLogUninitialized() {
        SimulatedDisk disk = new SimulatedDisk();
        RaftLog log = openLog(disk);
        fillLog(log, 1);
        LogIdentity identity = new LogIdentity(3, -4);
        LogModel before = LogModel.of(log);
        failAllWrites(disk);
        for (int i = 0; i < ATTEMPTS; i++) {
            assertThrows(StorageException.NoSpaceException.class, () -> log.initialize(identity));
            assertEquals("", before.difference(log));
        }
        stopInjectingFaults(disk);
        log.initialize(identity);
        assertEquals(identity, log.identity());
        assertResumes(log, disk);
    }

    @Test
    @Tag("T22")
    void compactSucceedsOnFullDisk() {
        SimulatedDisk disk = new SimulatedDisk();
        TestStorageEnv env = logEnv(disk);
        RaftLog log = openLog(env);
        fillLog(log, 40);
        failAllWrites(disk);
        for (int i = 1; i <= ATTEMPTS; i++) {
            log.compact(5L * i);
            assertEquals(5L * i, log.baseIndex());
            assertInstanceOf(StorageException.NoSpaceException.class, tryAppend(log, 3000));
            assertEquals(40, log.durableIndex());
        }
        stopInjectingFaults(disk);
        log.compact(30);
        assertResumes(log, disk);
        assertEquals(List.of(), env.reportedFailures());
    }

    // ---- state store ----

    @Test
    @Tag("T22")
    void stateStaysReadableOnFullDiskAndResumes() {
        for (int k = 0; k < 10; k++) {
            SimulatedDisk disk = new SimulatedDisk();
            TestStorageEnv env = stateEnv(disk);
            StateStore store = openState(env);
            Random random = new Random(k);
            StateModel model = StateModel.of(store);
            for (int i = 0; i < 20; i++) model = model.randomStep(random, store);
            failAllocationsAfter(disk, k);
            int failures = 0;
            for (int i = 0; i < 60 && failures < ATTEMPTS; i++) {
                LogPosition next = nextPosition(model);
                try {
                    if (!commitAndSync(store, new WriteBatch(), next)) failures++;
                } catch (StorageException.NoSpaceException e) {
                    failures++;
                    continue; // the commit had no effect
                }
                model = new StateModel(next, model.keyspaces());
            }
            assertEquals(ATTEMPTS, failures, "a sync succeeded on a full disk");
            model.assertMatches(store, random);
            stopInjectingFaults(disk);
            for (int i = 0; i < 20; i++) model = model.randomStep(random, store);
            model = new StateModel(nextPosition(model), model.keyspaces());
            assertTrue(commitAndSync(store, new WriteBatch(), model.applied()));
            store.close();
            assertEquals(List.of(), env.reportedFailures());
            StateStore reopened = openState(disk);
            model.assertMatches(reopened, random);
            reopened.close();
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"CREATE", "OVERWRITE", "EXTEND", "PREALLOCATE", "RENAME"})
    @Tag("T22")
    void failedStateOperationHasNoEffectOnFullDisk(Operation operation) {
        Seeds.forEachFaultPoint(k -> runStateWithNoSpaceAt(operation, k));
    }

    /**
     * Runs random commits, syncs, defragmentations and installs. Returns false if no failure was
     * injected because the run had too few such operations.
     */
    private boolean runStateWithNoSpaceAt(Operation operation, int faultPoint) {
        SimulatedDisk disk = new SimulatedDisk();
        TestStorageEnv env = stateEnv(disk);
        StateStore store = openState(env);
        AtomicInteger countdown = failOnce(disk, operation, faultPoint);
        Random random = new Random(faultPoint);
        StateModel model = StateModel.of(store);
        for (int step = 0; step < 150; step++) {
            StateModel before = model;
            try {
                model =
                        before.randomStep(
                                random,
                                store,
                                ignored -> {},
                                (future, position) -> awaitDurableOrNoSpace(future));
            } catch (StorageException.NoSpaceException e) {
                assertEquals("", before.difference(store));
            }
        }
        assertEquals("", model.difference(store));
        stopInjectingFaults(disk);
        model = new StateModel(nextPosition(model), model.keyspaces());
        assertTrue(commitAndSync(store, new WriteBatch(), model.applied()));
        assertEquals(List.of(), env.reportedFailures());
        SimulatedDisk crashedDisk = disk.crash(random);
        closeIgnoringFailure(store);
        StateStore reopened = openState(crashedDisk);
        assertEquals("", model.difference(reopened));
        reopened.verify();
        reopened.close();
        return countdown.get() < 0;
    }

    /**
     * Leaves enough space for commits but not for a second copy of the data, so SSTable compaction
     * or garbage collection cannot run.
     */
    @Test
    @Tag("T22")
    void backgroundWorkIsDeferredOnFullDisk() {
        SimulatedDisk disk = new SimulatedDisk();
        TestStorageEnv env = stateEnv(disk);
        StateStore store = openState(env);
        Random random = new Random(6);
        StateModel model = StateModel.of(store);
        for (int incarnation = 0; incarnation < 3; incarnation++) {
            for (int i = 0; i < 12; i++) {
                byte[] key = {(byte) i};
                byte[] value = new byte[100_000];
                random.nextBytes(value);
                WriteBatch batch = new WriteBatch();
                batch.put(StateStoreContract.KEYS, key, value);
                model = model.withPut(StateStoreContract.KEYS, key, value);
                commitWithLimitedSpace(disk, store, batch, model.applied());
            }
            model.assertMatches(store, random);
            store.close();
            store = openState(env);
        }
        disk.setCapacity(Long.MAX_VALUE);
        store.defragment();
        model.assertMatches(store, random);
        store.close();
        assertEquals(List.of(), env.reportedFailures());
    }

    /**
     * Grants space for one commit and retries until it is durable. Background work may take that
     * space and hold it until the next sync, so each retry grants more.
     */
    private static void commitWithLimitedSpace(
            SimulatedDisk disk, StateStore store, WriteBatch batch, LogPosition position) {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
        WriteBatch pendingBatch = batch;
        while (true) {
            disk.setCapacity(disk.totalBytes() + 200_000);
            try {
                if (commitAndSync(store, pendingBatch, position)) return;
                // The batch is already visible, and the next sync covers it.
                pendingBatch = new WriteBatch();
            } catch (StorageException.NoSpaceException e) {
                // The commit had no effect.
            }
            assertTrue(System.nanoTime() < deadline, "timed out waiting for space for a commit");
        }
    }

    private static LogPosition nextPosition(StateModel model) {
        return new LogPosition(model.applied().index() + 1, model.applied().term());
    }

    /** Commits a batch and returns whether it became durable. It is visible in either case. */
    private static boolean commitAndSync(StateStore store, WriteBatch batch, LogPosition position) {
        return awaitDurableOrNoSpace(store.commit(batch, position, Durability.SYNC));
    }

    private static boolean awaitDurableOrNoSpace(CompletableFuture<Void> future) {
        awaitCompletion(future);
        if (!future.isCompletedExceptionally()) return true;
        assertInstanceOf(StorageException.NoSpaceException.class, future.exceptionNow());
        return false;
    }
}
