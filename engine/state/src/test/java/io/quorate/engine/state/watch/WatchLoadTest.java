package io.quorate.engine.state.watch;

import static io.quorate.engine.state.Requests.bytes;
import static io.quorate.engine.state.Requests.op;
import static io.quorate.engine.state.Requests.text;
import static io.quorate.engine.state.Requests.txn;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.engine.checker.WatchValidator;
import io.quorate.engine.checker.WatchValidator.Change;
import io.quorate.engine.checker.WatchValidator.Compacted;
import io.quorate.engine.checker.WatchValidator.Events;
import io.quorate.engine.checker.WatchValidator.ObservedEvent;
import io.quorate.engine.checker.WatchValidator.Progress;
import io.quorate.engine.checker.WatchValidator.Request;
import io.quorate.engine.checker.WatchValidator.Response;
import io.quorate.engine.checker.WatchValidator.Session;
import io.quorate.engine.state.Requests;
import io.quorate.engine.state.StateOptions;
import io.quorate.engine.state.StateWriter;
import io.quorate.engine.state.TestBackend;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.index.KeyRange;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.KeyValue;
import io.quorate.engine.state.model.RangeQuery;
import io.quorate.engine.state.schema.KeyValueCodec;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.StorageException;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Stress test for watches while one thread writes, compacts, crashes and recovers. It covers keys
 * and ranges, filters, past and future start revisions, and consumers that stall for hundreds of
 * revisions. {@link WatchValidator} verifies what each consumer received.
 *
 * <p>A failure prints its seed. {@code -Dquorate.state.seed=N} repeats the random choices, though
 * not the thread schedule, and {@code -Dquorate.state.writes=N} makes the run longer.
 */
class WatchLoadTest {
    private static final int WRITES = Integer.getInteger("quorate.state.writes", 6000);
    private static final int READERS = 12;
    private static final int KEYS = 20;
    private static final long TIMEOUT_MINUTES = 3;

    private final ExecutorService backgroundExecutor = Executors.newSingleThreadExecutor();
    private final WatchValidator validator = new WatchValidator();

    @TempDir Path directory;

    private TestBackend backend;
    private StateStore store;
    private MemoryBudget memory;

    /** All commands, starting at index 1, for replay after a crash. */
    private final List<Command> log = new ArrayList<>();

    /** The running state machine, or null during recovery. Guarded by this. */
    private StateWriter state;

    /** The highest revision written so far. Guarded by this. */
    private long writtenRevision = 1;

    /** Whether the writer has finished. Guarded by this. */
    private boolean writerFinished;

    @AfterEach
    void stop() {
        backgroundExecutor.shutdown();
    }

    @ParameterizedTest
    @EnumSource
    @Tag("T7")
    @Tag("T10")
    @Tag("T23")
    @Tag("WA-19")
    @Tag("WA-20")
    @Tag("WA-26")
    @Tag("WA-33")
    @Tag("SE-31")
    @Tag("ci")
    void everyWatchReceivesExactlyTheWrittenEvents(TestBackend testBackend) throws Exception {
        backend = testBackend;
        long seed = Long.getLong("quorate.state.seed", new Random().nextLong());
        try {
            runScenario(new Random(seed));
        } catch (Exception | AssertionError e) {
            throw new AssertionError("replay with -Dquorate.state.seed=" + seed, e);
        }
    }

    private void runScenario(Random random) throws Exception {
        store = backend.open(directory, backgroundExecutor);
        setState(openStateMachine(random));
        List<Reader> readers = new ArrayList<>();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            List<Future<?>> tasks = new ArrayList<>();
            for (int i = 0; i < READERS; i++) {
                Reader reader = new Reader(new Random(random.nextLong()), i % 3 == 0);
                readers.add(reader);
                tasks.add(threads.submit((Callable<Void>) reader::readUntilLastWrite));
            }
            try {
                runWriter(random);
            } finally {
                markWriterFinished();
                for (Reader reader : readers) reader.messageAvailable.release();
            }
            for (Future<?> reader : tasks) reader.get(TIMEOUT_MINUTES, TimeUnit.MINUTES);
        }
        int sessionCount = 0;
        for (Reader reader : readers) {
            sessionCount += reader.sessions.size();
            assertEquals(List.of(), validator.check(reader.sessions, writtenRevision));
        }
        assertTrue(sessionCount >= 2 * READERS, "too few watches were re-created");
        assertEquals(0, state.watches().pendingEventCount());
        assertEquals(0, memory.responses().usedBytes());
        assertEquals(0, memory.connections().usedBytes());
        assertEquals(0, state.kv().pins().count());
        state.close();
        store.close();
    }

    private StateWriter openStateMachine(Random random) {
        // The smallest budgets leave room for only a few events, so that evictions are frequent.
        memory = MemoryBudget.ofHeap(200_000L << random.nextInt(10));
        StateOptions options =
                new StateOptions(random.nextInt(5000), random.nextInt(5000)).with(memory);
        return StateWriter.open(
                store, options, task -> Thread.ofVirtual().name("dispatch").start(task));
    }

    private synchronized void setState(StateWriter next) {
        state = next;
        notifyAll();
    }

    private synchronized void recordWritten(long revision) {
        writtenRevision = Math.max(writtenRevision, revision);
        notifyAll();
    }

    private synchronized void markWriterFinished() {
        writerFinished = true;
        notifyAll();
    }

    private synchronized boolean isWriterFinished() {
        return writerFinished;
    }

    /** Waits until a state machine other than the given closed one is running. */
    private synchronized StateWriter awaitState(StateWriter closedMachine)
            throws InterruptedException {
        while (state == null || state == closedMachine) wait();
        return state;
    }

    private synchronized void awaitWritten(long revision) throws InterruptedException {
        while (writtenRevision < revision && !writerFinished) wait();
    }

    // ---- writer ----

    private void runWriter(Random random) {
        StateWriter machine = state;
        for (int i = 0; i < WRITES; i++) {
            long currentRevision = machine.revision();
            apply(machine, randomCommand(random, currentRevision, machine.kv().compactRevision()));
            recordWritten(machine.revision());
            if (random.nextInt(8) == 0) machine.commit(Durability.LAZY).join();
            if (machine.kv().isCompactionPending() && random.nextInt(4) == 0) {
                machine.compactStep(1 + random.nextInt(200));
            }
            if (random.nextInt(100) == 0) machine.commit(Durability.SYNC).join();
            if (random.nextInt(WRITES / 4) == 0) machine = crashAndRecover(machine, random);
        }
    }

    private void apply(StateWriter machine, Command command) {
        List<Change> changes = expectedChanges(machine, command);
        if (command instanceof Command.Compact(var compact)) {
            validator.recordCompaction(compact.getRevision());
        }
        log.add(command);
        machine.apply(command, new LogPosition(log.size(), 1));
        if (!changes.isEmpty()) validator.recordWrite(machine.revision(), changes);
    }

    private StateWriter crashAndRecover(StateWriter machine, Random random) {
        replaceAndCloseState(null, machine);
        store = backend.crash(store, directory, backgroundExecutor);
        StateWriter recoveredMachine = openStateMachine(random);
        setState(recoveredMachine);
        // Replay while the readers are already reconnecting, so their start revisions may be in the
        // future.
        for (int index = (int) recoveredMachine.applied().index(); index < log.size(); index++) {
            recoveredMachine.apply(log.get(index), new LogPosition(index + 1, 1));
        }
        return recoveredMachine;
    }

    private void replaceAndCloseState(StateWriter next, StateWriter oldMachine) {
        setState(next);
        oldMachine.close();
    }

    private Command randomCommand(Random random, long revision, long compactRevision) {
        return switch (random.nextInt(40)) {
            case 0 -> {
                long target = revision - random.nextInt(300);
                yield target > compactRevision && target > 1
                        ? Requests.compact(target)
                        : Requests.put(randomKey(random), "again");
            }
            case 1, 2, 3 -> Requests.delete(randomKey(random), randomKey(random) + "~");
            case 4, 5, 6, 7 -> Requests.delete(randomKey(random));
            case 8, 9, 10, 11, 12 -> multiKeyTxn(random);
            default -> Requests.put(randomKey(random), "v" + random.nextInt());
        };
    }

    /** Returns a transaction of four puts and a deletion, all on different keys. */
    private static Command multiKeyTxn(Random random) {
        List<Command.Op> ops = new ArrayList<>();
        int first = random.nextInt(KEYS - 5);
        for (int i = 0; i < 4; i++) {
            ops.add(Requests.put(keyName(first + i), "t" + random.nextInt()));
        }
        ops.add(random.nextInt(5), Requests.delete(keyName(first + 4)));
        return txn(List.of(), ops, List.of());
    }

    private static String randomKey(Random random) {
        return keyName(random.nextInt(KEYS));
    }

    private static String keyName(int keyIndex) {
        return "k%02d".formatted(keyIndex);
    }

    /** Computes the changes that a command will make, using ordinary reads. */
    private static List<Change> expectedChanges(StateWriter machine, Command command) {
        List<Change> changes = new ArrayList<>();
        switch (command) {
            case Command.Put put ->
                    changes.add(
                            new Change(text(put.key()), put.request().getValue().toStringUtf8()));
            case Command.DeleteRange delete ->
                    machine.kv()
                            .range(RangeQuery.range(delete.key(), delete.rangeEnd()))
                            .kvs()
                            .forEach(kv -> changes.add(new Change(text(kv.key()), null)));
            case Command.Txn txn -> {
                for (Command.Op op : txn.success()) {
                    if (op instanceof Command.Put put) {
                        changes.addAll(expectedChanges(machine, put));
                    }
                    if (op instanceof Command.DeleteRange delete) {
                        changes.addAll(expectedChanges(machine, delete));
                    }
                }
            }
            default -> {}
        }
        return changes;
    }

    // ---- readers ----

    /** Consumes one watch, and re-creates it whenever it ends. */
    private final class Reader {
        private final Random random;
        private final boolean slow;
        private final byte[] startKey;
        private final byte[] rangeEnd;
        private final boolean noPuts;
        private final boolean noDeletes;
        private final boolean prevKv;
        private final Semaphore messageAvailable = new Semaphore(0);
        final List<Session> sessions = new ArrayList<>();
        private List<Response> responses;
        private long nextRevision;
        private boolean sessionEnded;
        private boolean hubClosed;
        private long progressRevision;

        Reader(Random random, boolean slow) {
            this.random = random;
            this.slow = slow;
            boolean singleKey = random.nextInt(4) == 0;
            startKey = bytes(singleKey ? randomKey(random) : "k0");
            rangeEnd = singleKey ? Requests.EMPTY : bytes("k" + (1 + random.nextInt(2)));
            noPuts = random.nextInt(6) == 0;
            noDeletes = random.nextInt(6) == 0;
            prevKv = random.nextBoolean();
            nextRevision = 1 + random.nextInt(400);
        }

        Void readUntilLastWrite() throws InterruptedException {
            StateWriter machine = null;
            while (!hasSeenLastWrite()) {
                machine = awaitState(hubClosed ? machine : null);
                runWatchSession(machine);
            }
            return null;
        }

        private void runWatchSession(StateWriter machine) throws InterruptedException {
            KeyRange range = KeyRange.of(startKey, rangeEnd);
            responses = new ArrayList<>();
            sessions.add(
                    new Session(
                            new Request(
                                    key -> range.contains(bytes(key)),
                                    nextRevision,
                                    !noPuts,
                                    !noDeletes,
                                    prevKv),
                            responses));
            sessionEnded = false;
            hubClosed = false;
            try (WatchStream stream = machine.watches().open(messageAvailable::release)) {
                // A second watch on the same stream, whose events are ignored but must not
                // interfere.
                stream.create(0, WatchQuery.key(startKey, 0));
                stream.create(
                        7,
                        new WatchQuery(
                                startKey,
                                rangeEnd,
                                nextRevision,
                                noPuts,
                                noDeletes,
                                prevKv,
                                false,
                                false));
                while (!sessionEnded) {
                    WatchMessage message = stream.next();
                    if (message != null) onMessage(message);
                    else if (hasSeenLastWrite()) sessionEnded = true;
                    else if (isWriterFinished()) stream.requestProgress(7);
                    else messageAvailable.acquire();
                    injectRandomActions(stream, machine);
                }
            }
        }

        /**
         * Returns whether an event or a progress notification has covered the last write. A watch
         * that starts after the last write receives neither.
         */
        private boolean hasSeenLastWrite() {
            return isWriterFinished()
                    && Math.max(progressRevision, nextRevision - 1) >= writtenRevision();
        }

        private void injectRandomActions(WatchStream stream, StateWriter machine)
                throws InterruptedException {
            if (random.nextInt(20) == 0) stream.requestProgress();
            if (random.nextInt(500) == 0) sessionEnded = true;
            if (slow && random.nextInt(50) == 0) {
                awaitWritten(machine.revision() + random.nextInt(800));
            }
        }

        private void onMessage(WatchMessage message) {
            switch (message) {
                case WatchMessage.Events large when large.events() instanceof PagedEvents -> {
                    try {
                        onMessage(WatchClient.load(large));
                    } catch (EtcdException | StorageException interrupted) {
                        // The writer crashed, or compacted what an evicted page had. Like a client
                        // whose stream is reset, discard the message and reconnect.
                        sessionEnded = true;
                    }
                }
                case WatchMessage.Events events when events.watchId() == 7 -> {
                    List<ObservedEvent> observed =
                            WatchClient.events(events).stream().map(this::toObservedEvent).toList();
                    responses.add(new Events(events.revision(), observed));
                    nextRevision = observed.getLast().revision() + 1;
                }
                case WatchMessage.Progress(var id, var revision) -> {
                    responses.add(new Progress(revision));
                    nextRevision = Math.max(nextRevision, revision + 1);
                    progressRevision = revision;
                }
                case WatchMessage.Compacted(var id, var revision) when id == 7 -> {
                    responses.add(new Compacted(revision));
                    nextRevision = revision;
                    sessionEnded = true;
                }
                case WatchMessage.Closed closedMessage -> {
                    sessionEnded = true;
                    hubClosed = true;
                }
                case WatchMessage.Created created -> {}
                case WatchMessage.Events other -> {}
                case WatchMessage.Compacted other -> {}
                case WatchMessage.Canceled other -> throw new AssertionError(other);
                case WatchMessage.Rejected other -> throw new AssertionError(other);
            }
        }

        private ObservedEvent toObservedEvent(WatchEvent event) {
            KeyValue kv = event.decodedKeyValue();
            byte[] previousRecord = prevKv ? event.previousKeyValue() : null;
            assertEquals(event.isCreate(), !event.isDelete() && kv.version() == 1);
            return new ObservedEvent(
                    text(kv.key()),
                    event.isDelete() ? null : text(kv.value()),
                    kv.modRevision(),
                    kv.createRevision(),
                    kv.version(),
                    previousRecord == null
                            ? null
                            : text(KeyValueCodec.decode(previousRecord).value()));
        }
    }

    private synchronized long writtenRevision() {
        return writtenRevision;
    }
}
