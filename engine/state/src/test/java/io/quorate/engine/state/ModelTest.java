package io.quorate.engine.state;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.engine.state.checkpoint.CheckpointFiles;
import io.quorate.engine.state.checkpoint.CheckpointOptions;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.lease.Lease;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.RangeQuery;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.tck.SimulatedDisk;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Supplier;

/**
 * Model-based test: runs random commands and reads against both the state machine and a {@link
 * ReferenceModel}, and compares every result. Commits, crashes, compaction steps and index
 * checkpoints occur at random points.
 *
 * <p>A failure prints its seed. Use {@code -Dquorate.state.seed=N} to replay it, and {@code
 * -Dquorate.state.steps=N} for a longer run.
 */
class ModelTest {
    private static final int STEPS = Integer.getInteger("quorate.state.steps", 2000);
    private static final int RUNS = 2;

    private final ExecutorService backgroundExecutor = Executors.newSingleThreadExecutor();

    @TempDir Path directory;

    private TestBackend backend;
    private Path runDirectory;
    private Random random;
    private RandomRequests requestGenerator;
    private StateStore store;
    private StateWriter state;
    private ReferenceModel model;
    private SimulatedDisk checkpointDisk;
    private final Queue<Runnable> checkpointTasks = new ArrayDeque<>();

    /** All commands, starting at index 1, for replay after a crash. */
    private final List<Command> log = new ArrayList<>();

    @AfterEach
    void stop() {
        backgroundExecutor.shutdown();
    }

    @ParameterizedTest
    @EnumSource
    @Tag("KV-07")
    @Tag("TX-16")
    @Tag("SE-10")
    @Tag("T8")
    @Tag("SE-78")
    @Tag("SE-79")
    void allResultsMatchReferenceModel(TestBackend testBackend) {
        backend = testBackend;
        Long replaySeed = Long.getLong("quorate.state.seed");
        for (int run = 0; run < (replaySeed == null ? RUNS : 1); run++) {
            long seed = replaySeed == null ? new Random().nextLong() : replaySeed;
            runDirectory = directory.resolve("" + run);
            try {
                Files.createDirectory(runDirectory);
                runScenario(seed);
            } catch (IOException | RuntimeException | AssertionError e) {
                throw new AssertionError("replay with -Dquorate.state.seed=" + seed, e);
            }
        }
    }

    private void runScenario(long seed) {
        random = new Random(seed);
        model = new ReferenceModel();
        requestGenerator = new RandomRequests(random);
        log.clear();
        checkpointDisk = new SimulatedDisk();
        store = backend.open(runDirectory, backgroundExecutor);
        openStateMachine();
        for (int step = 0; step < STEPS; step++) runRandomStep();
        commit(Durability.SYNC);
        while (state.kv().isCompactionPending()) {
            state.compactStep(1 + random.nextInt(10));
            commit(Durability.LAZY);
        }
        commit(Durability.SYNC);
        assertEquals(model.recordCount(), recordCount(), "records after compaction");
        if (store instanceof FakeStateStore fakeStore) assertEquals(0, fakeStore.openViews());
        state.close();
        store.close();
    }

    private int recordCount() {
        int count = 0;
        try (ReadView view = store.view();
                Cursor cursor = view.cursor(Keyspaces.KEY, null, null, false)) {
            while (cursor.next()) count++;
        }
        return count;
    }

    private void runRandomStep() {
        int roll = random.nextInt(100);
        if (roll < 10) advanceCheckpoint();
        if (roll < 50) applyAndCompare(requestGenerator.command(model));
        else if (roll < 85) readAndCompare();
        else if (roll < 90) state.compactStep(1 + random.nextInt(10));
        else if (roll < 95) commit(Durability.SYNC);
        else if (roll < 98) commit(Durability.LAZY);
        else if (roll < 99) crashAndReplay();
        else hashAndCompare();
    }

    private void advanceCheckpoint() {
        if (checkpointTasks.isEmpty()) state.advanceIndexCheckpoint(checkpointTasks::add);
        else checkpointTasks.remove().run();
    }

    private void applyAndCompare(Command command) {
        log.add(command);
        LogPosition position = new LogPosition(log.size(), 1);
        Object expected = resultOrError(() -> model.apply(command));
        Object actual =
                resultOrError(() ->
                        state.kv()
                                .load(
                                        state.apply(
                                                command,
                                                Caller.ANONYMOUS,
                                                position,
                                                inlineBytes())));
        assertSameOutcome(expected, actual, () -> DeepToString.of(command));
        assertEquals(position, state.applied());
        assertEquals(model.revision(), state.revision());
        assertEquals(model.compactRevision(), state.kv().compactRevision());
        assertLeasesMatchModel();
    }

    private void assertLeasesMatchModel() {
        var leases = new ArrayList<>(state.leases().all());
        leases.sort(Comparator.comparingLong(Lease::id));
        assertEquals(model.leases(), leases);
        for (Lease lease : leases) {
            assertSameOutcome(
                    model.leaseKeys(lease.id()),
                    state.leases().keys(lease.id()),
                    () -> "keys of " + lease);
        }
    }

    private void readAndCompare() {
        RangeQuery query = requestGenerator.query(model);
        assertSameOutcome(
                resultOrError(() -> model.range(query)),
                resultOrError(() ->
                        state.kv()
                                .load(
                                        state.kv().range(query, inlineBytes(), () -> false),
                                        () -> false)),
                () -> DeepToString.of(query));
    }

    /** Returns a limit at which some results are deferred and some are not. */
    private long inlineBytes() {
        return random.nextBoolean() ? Long.MAX_VALUE : 1 + random.nextInt(500);
    }

    private void hashAndCompare() {
        long revision = requestGenerator.revision(model);
        boolean isHashCached =
                state.kv().compactionHashes().stream().anyMatch(h -> h.hashRevision() == revision);
        Object expected =
                resultOrError(
                        () -> isHashCached ? model.compactionHash(revision) : model.hash(revision));
        assertSameOutcome(
                expected,
                resultOrError(() -> state.kv().hashKv(revision)),
                () -> "hash at " + revision);
    }

    private void commit(Durability durability) {
        state.commit(durability).join();
        assertEquals(log.size(), store.applied().index());
    }

    /**
     * Simulates a crash, which loses uncommitted changes and on some backends unsynced ones, and
     * replays the log.
     */
    private void crashAndReplay() {
        state.close();
        store = backend.crash(store, runDirectory, backgroundExecutor);
        openStateMachine();
        for (long index = store.applied().index() + 1; index <= log.size(); index++) {
            LogPosition position = new LogPosition(index, 1);
            Command command = log.get((int) index - 1);
            resultOrError(() -> state.apply(command, Caller.ANONYMOUS, position, 0));
        }
        assertEquals(model.revision(), state.revision(), "revision after a crash");
        assertLeasesMatchModel();
    }

    private void openStateMachine() {
        // Use tiny caches, so that reads also go to the store.
        var options = new StateOptions(random.nextInt(2000), random.nextInt(2000));
        var files = new CheckpointFiles(checkpointDisk, Path.of("/index"), Optional.empty());
        state =
                StateWriter.open(
                        store,
                        options.withCheckpoints(Optional.of(new CheckpointOptions(files, 40, 0))));
    }

    private interface Operation {
        Object run();
    }

    private static Object resultOrError(Operation operation) {
        try {
            return operation.run();
        } catch (EtcdException e) {
            return e.error();
        }
    }

    private static void assertSameOutcome(
            Object expected, Object actual, Supplier<String> description) {
        assertEquals(DeepToString.of(expected), DeepToString.of(actual), description);
    }
}
