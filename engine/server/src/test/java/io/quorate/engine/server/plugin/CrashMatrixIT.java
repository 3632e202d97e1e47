package io.quorate.engine.server.plugin;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.state.StateOptions;
import io.quorate.engine.state.StateWriter;
import io.quorate.engine.state.checkpoint.CheckpointFiles;
import io.quorate.engine.state.checkpoint.CheckpointOptions;
import io.quorate.engine.state.checkpoint.CheckpointStore;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.StorageProvider.Part;
import io.quorate.spi.storage.tck.SimulatedDisk;
import io.quorate.spi.storage.tck.TestStorageEnv;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;

/**
 * Crash-tests the state machine on every pair of log and state plugins. Power is cut at successive
 * I/O calls: between a log write and its fsync, between fsync and apply, between apply and commit,
 * and during batched compaction, index checkpoints, defragmentation, log truncation and recovery
 * itself.
 *
 * <p>After each restart, the state must match an in-memory state machine that applied the surviving
 * log, by HashKV, revision and compact revision. Every acknowledged write must be present exactly
 * once.
 *
 * <p>{@code -Dcrash.points=2000} sets the number of crash points per pair. {@code -Dcrash.seed=N}
 * repeats a run, subject to the scheduling of the backends' threads.
 */
@Tag("ci")
class CrashMatrixIT {
    private static final int CRASH_POINTS = Integer.getInteger("crash.points", 8);
    private static final int STEPS = 90;
    private static final int STEPS_PER_COMPARISON = 15;
    private static final Path LOG_DIR = Path.of("/simulated/log");
    private static final Path STATE_DIR = Path.of("/simulated/state");

    static Stream<Arguments> pairs() {
        List<StorageProvider> providers =
                PluginRegistry.load(Optional.empty()).storagePlugins().stream()
                        .map(PluginRegistry.StoragePlugin::provider)
                        .toList();
        return providers.stream()
                .flatMap(log ->
                        providers.stream()
                                .map(state -> Arguments.of(log.name(), state.name(), log, state)));
    }

    @ParameterizedTest(name = "log {0}, state {1}")
    @MethodSource("pairs")
    @Tag("DD-09")
    @Tag("T1")
    @Tag("T2")
    @Tag("T4")
    @Tag("T8")
    void recoveredStateMatchesLogAfterPowerLoss(
            String logName, String stateName, StorageProvider log, StorageProvider state) {
        long seed = Long.getLong("crash.seed", System.nanoTime());
        try {
            SimulatedDisk disk = new SimulatedDisk();
            Trial uninterruptedTrial = new Trial(log, state, seed);
            disk.powerOffAfter(Integer.MAX_VALUE);
            assertTrue(
                    uninterruptedTrial.runUntilCrash(disk),
                    "run without a power cut must complete");
            if (!log.capabilities().durable() || !state.capabilities().durable()) return;
            long ioCalls = Integer.MAX_VALUE - disk.remainingOperations();
            for (int point = 0; point < CRASH_POINTS; point++) {
                // Spread the crash points evenly over the run.
                crashAt(log, state, seed + point, 1 + ioCalls * point / CRASH_POINTS);
            }
        } catch (RuntimeException | AssertionError e) {
            throw new AssertionError("repeat with -Dcrash.seed=" + seed + ": " + e, e);
        }
    }

    /**
     * Crashes at one I/O call, crashes again during or after recovery, and then runs to completion.
     */
    private static void crashAt(
            StorageProvider log, StorageProvider state, long seed, long ioCall) {
        Random random = new Random(seed);
        Trial trial = new Trial(log, state, seed);
        SimulatedDisk disk = new SimulatedDisk();
        disk.powerOffAfter(ioCall);
        trial.runUntilCrash(disk);
        disk = disk.crash(random);
        disk.powerOffAfter(random.nextInt(150));
        trial.runUntilCrash(disk);
        disk = disk.crash(random);
        disk.powerOffAfter(Integer.MAX_VALUE);
        assertTrue(trial.runUntilCrash(disk), "run without a power cut must complete");
    }

    /** One member across restarts on the same disk, with the writes acknowledged to its clients. */
    private static final class Trial {
        private final StorageProvider logProvider;
        private final StorageProvider stateProvider;
        private final Random random;
        private final List<byte[]> entries = new ArrayList<>(); // entry i is at position i - 1
        private final Queue<Runnable> checkpointTasks = new ConcurrentLinkedQueue<>();
        private int acknowledgedCount;
        private long revision = 1;
        private long compactRevision = -1;

        Trial(StorageProvider logProvider, StorageProvider stateProvider, long seed) {
            this.logProvider = logProvider;
            this.stateProvider = stateProvider;
            random = new Random(seed);
        }

        /**
         * Recovers and runs a workload. Returns true if it completed, or false if power was cut.
         */
        boolean runUntilCrash(SimulatedDisk disk) {
            RaftLog log = null;
            StateStore store = null;
            StateWriter state = null;
            try {
                log = logProvider.openLog(env(LOG_DIR, disk, logProvider, Part.LOG));
                store = stateProvider.openState(env(STATE_DIR, disk, stateProvider, Part.STATE));
                var checkpoints = new CheckpointOptions(new IntactCheckpoints(disk), 10, 0);
                state =
                        StateWriter.open(
                                store,
                                StateOptions.DEFAULT.withCheckpoints(Optional.of(checkpoints)));
                StateWriter oracle = recover(log, state);
                for (int i = 1; i <= STEPS; i++) {
                    runRandomStep(log, state, oracle);
                    if (i % STEPS_PER_COMPARISON == 0) assertStatesEqual(oracle, state);
                }
                oracle.close();
                return true;
            } catch (StorageException.CorruptionException e) {
                throw new AssertionError("corruption after a power cut", e);
            } catch (StorageException e) {
                assertTrue(disk.isPoweredOff(), () -> "failed with the power on: " + e);
                return false;
            } finally {
                disk.powerOffAfter(disk.isPoweredOff() ? 0 : Integer.MAX_VALUE);
                closeQuietly(state);
                closeQuietly(store);
                closeQuietly(log);
            }
        }

        private StateWriter recover(RaftLog log, StateWriter state) {
            long baseIndex = log.baseIndex();
            long lastIndex = log.lastIndex();
            assertTrue(
                    state.applied().index() >= baseIndex,
                    "the log is missing entries that the state store needs");
            assertTrue(state.applied().index() <= lastIndex, "the state store is ahead of the log");
            assertTrue(
                    lastIndex >= acknowledgedCount,
                    lastIndex + " entries, acknowledged " + acknowledgedCount);
            for (LogEntry entry : log.read(baseIndex + 1, lastIndex + 1, Long.MAX_VALUE)) {
                assertArrayEquals(entries.get((int) entry.index() - 1), entry.data());
            }
            // Unacknowledged entries may be lost, and then never reappear.
            while (entries.size() > lastIndex) entries.removeLast();
            acknowledgedCount = entries.size();
            StateWriter oracle = StateWriter.open(openInMemoryStore());
            for (int i = 1; i <= lastIndex; i++) apply(oracle, i);
            for (long i = state.applied().index() + 1; i <= lastIndex; i++) apply(state, i);
            assertStatesEqual(oracle, state);
            assertTrue(state.revision() >= revision, "the revision decreased");
            assertTrue(
                    state.kv().compactRevision() >= compactRevision,
                    "the compact revision decreased");
            return oracle;
        }

        private void runRandomStep(RaftLog log, StateWriter state, StateWriter oracle) {
            if (checkpointTasks.isEmpty()) state.advanceIndexCheckpoint(checkpointTasks::add);
            else checkpointTasks.remove().run();
            int roll = random.nextInt(100);
            if (roll < 50) propose(log, state, oracle, 1 + random.nextInt(4));
            else if (roll < 70) state.compactStep(1 + random.nextInt(6));
            else if (roll < 82) await(state.commit(Durability.LAZY));
            else if (roll < 90) {
                state.commit(Durability.SYNC); // not awaited, so it overlaps later steps
            } else if (roll < 94) await(state.commit(Durability.SYNC));
            else if (roll < 97) log.compact(syncAndGetAppliedIndex(state));
            else state.defragment();
        }

        private long syncAndGetAppliedIndex(StateWriter state) {
            await(state.commit(Durability.SYNC));
            return state.applied().index();
        }

        /** Appends, syncs and applies writes, which count as acknowledged on return. */
        private void propose(RaftLog log, StateWriter state, StateWriter oracle, int count) {
            List<LogEntry> batch = new ArrayList<>();
            for (int i = 0; i < count; i++) {
                byte[] data = ByteBuffer.allocate(8).putLong(random.nextLong()).array();
                entries.add(data);
                batch.add(new LogEntry(entries.size(), 1, 0, data));
            }
            await(log.append(batch, new HardState(1, 1, log.durableIndex())));
            for (LogEntry entry : batch) {
                apply(state, entry.index());
                apply(oracle, entry.index());
            }
            acknowledgedCount = entries.size();
            revision = state.revision();
            compactRevision = state.kv().compactRevision();
        }

        private void apply(StateWriter state, long index) {
            Command command = deriveCommand(entries.get((int) index - 1), state);
            try {
                state.apply(command, new LogPosition(index, 1));
            } catch (EtcdException e) {
                // Rejections are deterministic and still advance the applied position.
            }
        }

        /**
         * Derives a command from the entry and the state alone, so that replay is deterministic.
         */
        private static Command deriveCommand(byte[] data, StateWriter state) {
            Random random = new Random(ByteBuffer.wrap(data).getLong());
            byte[] key = {(byte) ('a' + random.nextInt(12))};
            byte[] end = {(byte) (key[0] + 1 + random.nextInt(3))};
            long lease = random.nextInt(4) == 0 ? 1 + random.nextInt(3) : 0;
            return switch (random.nextInt(12)) {
                case 0 -> new Command.DeleteRange(key, end);
                case 1 -> new Command.LeaseGrant(1 + random.nextInt(3), 1000);
                case 2 -> new Command.LeaseRevoke(1 + random.nextInt(3));
                case 3, 4 -> {
                    long from = Math.max(0, state.kv().compactRevision());
                    long span = Math.max(1, state.revision() - from);
                    yield new Command.Compact(from + random.nextLong(span) + 1, false);
                }
                case 5 ->
                        new Command.Txn(
                                List.of(),
                                List.of(
                                        randomPut(key, 0, random),
                                        randomPut(new byte[] {'z'}, 0, random)),
                                List.of());
                default -> randomPut(key, lease, random);
            };
        }

        private static Command.Put randomPut(byte[] key, long lease, Random random) {
            byte[] value = new byte[random.nextInt(random.nextInt(8) == 0 ? 3000 : 200)];
            random.nextBytes(value);
            return new Command.Put(key, value, lease);
        }

        private static void assertStatesEqual(StateWriter oracle, StateWriter state) {
            assertEquals(oracle.applied(), state.applied());
            assertEquals(oracle.revision(), state.revision());
            assertEquals(oracle.kv().compactRevision(), state.kv().compactRevision());
            assertEquals(oracle.leases().all(), state.leases().all());
            if (state.kv().compactRevision() < state.revision()) {
                assertEquals(oracle.kv().hashKv(0), state.kv().hashKv(0));
            }
        }
    }

    /** Fails the test where a member would rebuild its index because its checkpoint is damaged. */
    private record IntactCheckpoints(SimulatedDisk disk, CheckpointStore files)
            implements CheckpointStore {
        IntactCheckpoints(SimulatedDisk disk) {
            this(disk, new CheckpointFiles(disk, Path.of("/simulated/index"), Optional.empty()));
        }

        @Override
        public Reader open(long id) throws IOException {
            try (Reader reader = files.open(id)) {
                assertNotNull(reader.read(), "the checkpoint is empty");
            } catch (IOException e) {
                if (!disk.isPoweredOff()) throw new AssertionError("the checkpoint is damaged", e);
            }
            return files.open(id);
        }

        @Override
        public Writer create() throws IOException {
            return files.create();
        }

        @Override
        public List<Long> list() throws IOException {
            return files.list();
        }

        @Override
        public void delete(long id) throws IOException {
            files.delete(id);
        }
    }

    private static StateStore openInMemoryStore() {
        return PluginRegistry.load(Optional.empty())
                .findStoragePlugin("memory", Part.STATE)
                .provider()
                .openState(TestStorageEnv.forDirectory(STATE_DIR));
    }

    /** Uses small files, so that a short run covers every file rollover. */
    private static TestStorageEnv env(
            Path directory, SimulatedDisk disk, StorageProvider provider, Part part) {
        Map<String, String> settings =
                switch (provider.name()) {
                    case "file" ->
                            part == Part.LOG
                                    ? Map.of("segment-bytes", "64KiB", "cache-bytes", "2KiB")
                                    : Map.of("memtable-bytes", "4KiB", "block-bytes", "256");
                    case "xodus" ->
                            Map.of(
                                    "unsafe-small-files", "true",
                                    "file-bytes", "64KiB",
                                    "page-bytes", "1KiB",
                                    "cache-bytes", "256KiB");
                    default -> Map.of();
                };
        return TestStorageEnv.forDirectory(directory).withFileIo(disk).with(settings);
    }

    private static void await(java.util.concurrent.CompletableFuture<Void> future) {
        try {
            future.join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof RuntimeException cause) throw cause;
            throw e;
        }
    }

    /**
     * Closes a store, ignoring storage errors: power may be off, and only the next start matters.
     */
    private static void closeQuietly(AutoCloseable store) {
        if (store == null) return;
        try {
            store.close();
        } catch (StorageException e) {
            // Expected after a power cut.
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }
}
