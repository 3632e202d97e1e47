package io.quorate.spi.storage.tck;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.StorageProvider.Part;
import io.quorate.spi.storage.WriteBatch;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Verifies invariants I1 to I5 of the storage SPI end to end, for every combination of Raft log and
 * state store. The test acts as the engine does: it appends entries, applies them once they are
 * durable, checkpoints, compacts and installs snapshots, with simulated power losses in between.
 * After each restart it replays the log and compares the state with an oracle.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
public abstract class CompositionContract {
    private static final Keyspace KEYS = StateStoreContract.KEYS;
    private static final Path LOG_DIRECTORY = Path.of("/simulated/log");
    private static final Path STATE_DIRECTORY = Path.of("/simulated/state");
    private static final int RESTARTS = 5;
    private static final int STEPS = 120;

    /**
     * Returns the providers to combine. All their file access must go through {@link
     * io.quorate.spi.storage.FileIo}.
     */
    protected abstract List<StorageProvider> providers();

    /** Returns settings that keep the files of the given provider and part small. */
    protected abstract Map<String, String> smallFileSettings(StorageProvider provider, Part part);

    Stream<Arguments> pairs() {
        return providers().stream()
                .filter(log -> log.parts().contains(Part.LOG))
                .flatMap(log ->
                        providers().stream()
                                .filter(state -> state.parts().contains(Part.STATE))
                                .map(state -> Arguments.of(log.name(), state.name(), log, state)));
    }

    @ParameterizedTest(name = "log {0}, state {1}")
    @MethodSource("pairs")
    @Tag("T1")
    @Tag("T2")
    void logAndStateAreConsistentAfterEveryRestart(
            String logName,
            String stateName,
            StorageProvider logProvider,
            StorageProvider stateProvider) {
        boolean durable =
                logProvider.capabilities().durable() && stateProvider.capabilities().durable();
        Seeds.forEachSeed(
                4,
                seed -> {
                    Random random = new Random(seed);
                    SimulatedDisk logDisk = new SimulatedDisk();
                    SimulatedDisk stateDisk = new SimulatedDisk();
                    Oracle oracle = new Oracle();
                    // A non-durable backend is run once, without restarts.
                    for (int incarnation = 0;
                            incarnation < (durable ? RESTARTS : 1);
                            incarnation++) {
                        int operationsUntilPowerLoss =
                                durable ? random.nextInt(400) : Integer.MAX_VALUE;
                        logDisk.powerOffAfter(operationsUntilPowerLoss);
                        stateDisk.powerOffAfter(durable ? random.nextInt(400) : Integer.MAX_VALUE);
                        runUntilPowerLoss(
                                logProvider, logDisk, stateProvider, stateDisk, oracle, random);
                        logDisk = logDisk.crash(random);
                        stateDisk = stateDisk.crash(random);
                    }
                    if (durable) {
                        runUntilPowerLoss(
                                logProvider, logDisk, stateProvider, stateDisk, oracle, random);
                    }
                });
    }

    /** Records all appended entries and the highest acknowledged index. */
    private static final class Oracle {
        private final TreeMap<Long, byte[]> entries = new TreeMap<>();
        private long acknowledgedIndex;
        private long snapshotIndex; // index of the latest snapshot install, which may be incomplete

        /** Returns the state that results from applying the entries up to {@code index}. */
        TreeMap<byte[], byte[]> stateAt(long index) {
            TreeMap<byte[], byte[]> map = new TreeMap<>(Arrays::compareUnsigned);
            entries.headMap(index, true)
                    .forEach((i, data) -> {
                        byte[] key = key(data);
                        if (data[0] == 0) map.remove(key);
                        else map.put(key, data);
                    });
            return map;
        }

        static byte[] key(byte[] data) {
            return new byte[] {data[1]};
        }

        static byte[] randomPayload(Random random) {
            byte[] data = new byte[2 + random.nextInt(random.nextInt(10) == 0 ? 2000 : 100)];
            random.nextBytes(data);
            data[0] = (byte) random.nextInt(4);
            data[1] = (byte) random.nextInt(40);
            return data;
        }
    }

    private void runUntilPowerLoss(
            StorageProvider logProvider,
            SimulatedDisk logDisk,
            StorageProvider stateProvider,
            SimulatedDisk stateDisk,
            Oracle oracle,
            Random random) {
        RaftLog log = null;
        StateStore state = null;
        try {
            log =
                    logProvider.openLog(
                            TestStorageEnv.forDirectory(LOG_DIRECTORY)
                                    .withFileIo(logDisk)
                                    .with(smallFileSettings(logProvider, Part.LOG)));
            state =
                    stateProvider.openState(
                            TestStorageEnv.forDirectory(STATE_DIRECTORY)
                                    .withFileIo(stateDisk)
                                    .with(smallFileSettings(stateProvider, Part.STATE)));
            recoverAndVerify(log, state, oracle);
            for (int step = 0; step < STEPS; step++) runRandomStep(log, state, oracle, random);
            assertStateMatches(state, oracle);
        } catch (StorageException.CorruptionException e) {
            throw new AssertionError("corruption after a power loss", e);
        } catch (StorageException e) {
            assertTrue(
                    logDisk.isPoweredOff() || stateDisk.isPoweredOff(),
                    "failed without a power loss: " + e);
        } finally {
            logDisk.powerOffAfter(0);
            stateDisk.powerOffAfter(0);
            closeIgnoringFailure(log);
            closeIgnoringFailure(state);
        }
    }

    private static void closeIgnoringFailure(@Nullable AutoCloseable store) {
        if (store == null) return;
        try {
            store.close();
        } catch (StorageException e) {
            // Expected after a power loss. Only the result of the next open matters.
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }

    private static void recoverAndVerify(RaftLog log, StateStore state, Oracle oracle) {
        long appliedIndex = state.applied().index();
        long baseIndex = log.baseIndex();
        assertTrue(
                appliedIndex >= baseIndex,
                "I4: the state is at index "
                        + appliedIndex
                        + ", but the log's base index is "
                        + baseIndex);
        assertStateMatches(state, oracle);
        if (appliedIndex > log.lastIndex()) {
            // I5: the crash occurred between the snapshot install and the log reset.
            assertEquals(oracle.snapshotIndex, appliedIndex, "I3: the state is ahead of the log");
            log.reset(appliedIndex, 1);
        }
        oracle.acknowledgedIndex = Math.max(oracle.acknowledgedIndex, log.baseIndex());
        assertTrue(
                log.lastIndex() >= oracle.acknowledgedIndex,
                "I1: the log ends at " + log.lastIndex() + ", not " + oracle.acknowledgedIndex);
        oracle.entries.tailMap(log.lastIndex(), false).clear();
        for (LogEntry entry : log.read(log.baseIndex() + 1, log.lastIndex() + 1, Long.MAX_VALUE)) {
            assertArrayEquals(oracle.entries.get(entry.index()), entry.data());
        }
        oracle.acknowledgedIndex = log.lastIndex();
        applyUpTo(log, state, log.lastIndex(), Durability.LAZY);
        assertStateMatches(state, oracle);
    }

    private static void runRandomStep(RaftLog log, StateStore state, Oracle oracle, Random random) {
        int roll = random.nextInt(100);
        if (roll < 55) append(log, oracle, random);
        else if (roll < 80) applyUpTo(log, state, log.durableIndex(), Durability.LAZY);
        else if (roll < 90) {
            CompletableFuture<Void> syncFuture =
                    applyUpTo(log, state, log.durableIndex(), Durability.SYNC);
            if (random.nextBoolean()) awaitUnwrapped(syncFuture);
        } else if (roll < 97) {
            log.compact(Math.min(state.durableApplied().index(), durableIndex(log)));
        } else installSnapshot(log, state, oracle, random);
    }

    private static long durableIndex(RaftLog log) {
        return Math.max(log.durableIndex(), log.baseIndex());
    }

    private static void append(RaftLog log, Oracle oracle, Random random) {
        List<LogEntry> entries = new ArrayList<>();
        long index = log.lastIndex();
        int count = 1 + random.nextInt(4);
        for (int i = 0; i < count; i++) {
            byte[] data = Oracle.randomPayload(random);
            oracle.entries.put(++index, data);
            entries.add(new LogEntry(index, 1, 0, data));
        }
        HardState hardState =
                new HardState(1, 0, Math.max(durableIndex(log), log.hardState().commit()));
        CompletableFuture<Void> future = log.append(entries, hardState);
        if (random.nextBoolean()) {
            awaitUnwrapped(future);
            oracle.acknowledgedIndex = index;
        }
    }

    private static void awaitUnwrapped(CompletableFuture<Void> future) {
        try {
            RaftLogContract.await(future);
        } catch (java.util.concurrent.CompletionException e) {
            if (e.getCause() instanceof StorageException cause) throw cause;
            throw e;
        }
    }

    /** Applies the entries up to index {@code to} in one batch. */
    private static CompletableFuture<Void> applyUpTo(
            RaftLog log, StateStore state, long to, Durability durability) {
        long from = state.applied().index() + 1;
        WriteBatch batch = new WriteBatch();
        if (to < from) return state.commit(batch, state.applied(), durability);
        for (LogEntry entry : log.read(from, to + 1, Long.MAX_VALUE)) {
            byte[] key = Oracle.key(entry.data());
            if (entry.data()[0] == 0) batch.delete(KEYS, key);
            else batch.put(KEYS, key, entry.data());
        }
        return state.commit(batch, new LogPosition(to, 1), durability);
    }

    /**
     * Installs a snapshot that is ahead of the log, so the entries in between are never appended.
     */
    private static void installSnapshot(
            RaftLog log, StateStore state, Oracle oracle, Random random) {
        long snapshotIndex = log.lastIndex() + 1 + random.nextInt(5);
        for (long i = log.lastIndex() + 1; i <= snapshotIndex; i++) {
            oracle.entries.put(i, Oracle.randomPayload(random));
        }
        oracle.snapshotIndex = snapshotIndex;
        try (SnapshotInstaller installer = state.beginInstall(new LogPosition(snapshotIndex, 1))) {
            oracle.stateAt(snapshotIndex).forEach((key, value) -> installer.put(KEYS, key, value));
            installer.commit();
        }
        log.reset(snapshotIndex, 1);
        oracle.acknowledgedIndex = snapshotIndex;
    }

    private static void assertStateMatches(StateStore state, Oracle oracle) {
        try (ReadView view = state.view();
                Cursor cursor = view.cursor(KEYS, null, null, false)) {
            TreeMap<byte[], byte[]> expected = oracle.stateAt(view.applied().index());
            for (Map.Entry<byte[], byte[]> entry : expected.entrySet()) {
                assertTrue(cursor.next(), "I2: keys are missing at " + view.applied());
                assertArrayEquals(entry.getKey(), cursor.key(), "I2: wrong key");
                assertArrayEquals(entry.getValue(), cursor.value(), "I2: wrong value");
            }
            assertTrue(!cursor.next(), "I2: unexpected keys at " + view.applied());
        }
    }
}
