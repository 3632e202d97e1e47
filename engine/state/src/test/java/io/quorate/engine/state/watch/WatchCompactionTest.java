package io.quorate.engine.state.watch;

import static io.quorate.engine.state.Requests.bytes;
import static io.quorate.engine.state.Requests.text;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.engine.state.Requests;
import io.quorate.engine.state.StateMachineFixture;
import io.quorate.engine.state.StateOptions;
import io.quorate.engine.state.StateWriter;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.schema.KeyValueCodec;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.TreeMap;

/**
 * Tests that physical compaction waits for watches that keep reading, and only for those. One
 * thread plays the apply thread, the dispatcher and the consumers, so {@code
 * -Dquorate.state.seed=N} repeats a run exactly.
 */
class WatchCompactionTest {
    /** With keys this long, a revision of a few hundred changes is spilled to the store. */
    private static final String PADDING = "p".repeat(20_000);

    private static final int MAX_CHANGES = 300;
    private static final int ROUNDS = 12;

    /** Undelivered events may use 0.5 MB. */
    private final MemoryBudget budget = MemoryBudget.ofHeap(25_000_000);

    private final StateMachineFixture fixture = new StateMachineFixture();
    private final Queue<Runnable> dispatcherTasks = new ArrayDeque<>();
    private final List<Reader> readers = new ArrayList<>();
    private final StateWriter state =
            StateWriter.open(
                    fixture.store, new StateOptions(0, 0).with(budget), dispatcherTasks::add);

    /** The current values, by key without its padding. */
    private final Map<String, String> values = new TreeMap<>();

    WatchCompactionTest() {
        fixture.state = state;
    }

    @AfterEach
    void close() {
        readers.forEach(reader -> reader.client.close());
        assertEquals(0, budget.responses().usedBytes());
        fixture.close();
    }

    @Test
    @Tag("KV-45")
    @Tag("ci")
    void watcherThatKeepsReadingReceivesEveryEvent() {
        long seed = Long.getLong("quorate.state.seed", new Random().nextLong());
        System.out.println("seed " + seed);
        Random random = new Random(seed);
        for (String prefix : List.of("k", "k1", "other", "unchanged")) {
            watch(prefix, false);
            watch(prefix, true);
        }
        for (int round = 1; round <= ROUNDS; round++) {
            int count = random.nextInt(4) == 0 ? 1 + random.nextInt(MAX_CHANGES) : MAX_CHANGES;
            fixture.apply(new Command.LeaseGrant(round, 1000));
            putKeys(count, round, random.nextBoolean());
            if (random.nextBoolean()) compactWhileReading(random);
            deleteKeys(
                    random.nextBoolean()
                            ? Requests.delete("k", "l")
                            : new Command.LeaseRevoke(round));
            if (random.nextBoolean()) putOther();
            compactWhileReading(random);
        }
        for (Reader reader : readers) assertEquals(List.of(), List.copyOf(reader.expected));
    }

    @Test
    void stalledWatcherDelaysCompactionForOneCheckInterval() {
        Reader stalled = watch("k", false);
        Reader slow = watch("k", false);
        putKeys(MAX_CHANGES, 0, false);
        dispatch();
        compact();

        for (int check = 0; check < 3; check++) {
            state.revokeBlockingPins(/* idleOnly= */ true);
            assertTrue(state.isCompactionBlocked());
            assertTrue(slow.read());
        }
        slow.drain();
        assertFalse(state.isCompactionBlocked());
        fixture.finishCompaction();

        putOther();
        dispatch();
        compact();
        assertFalse(state.isCompactionBlocked(), "the watcher is still stalled");
        assertInstanceOf(WatchMessage.Compacted.class, stalled.client.drain().getLast());
    }

    @Test
    void compactionThatCannotWaitCancelsOnlyWatchersWithLostEvents() {
        putKeys(MAX_CHANGES, 0, true);
        Reader affected = watch("k", false);
        Reader unrelated = watch("other", false);
        deleteKeys(Requests.delete("k", "l"));
        putOther();
        compact();

        fixture.finishCompaction();

        assertEquals("compacted 0 " + state.revision(), affected.client.drainAsText());
        unrelated.drain();
        assertEquals(List.of(), List.copyOf(unrelated.expected));
    }

    @Test
    void newWatchCannotSeeHistoryThatIsKeptForOthers() {
        watch("other", false);
        for (int i = 0; i < 3; i++) putOther();
        compact();
        assertTrue(state.isCompactionBlocked());

        try (WatchClient client = new WatchClient(state)) {
            client.stream.create(0, query("other", 3, true));
            client.stream.create(0, query("other", 4, true));
            assertEquals(
                    "created 0 @4 | compacted 0 4 | created 1 @4 | 1 @4: put other=4 4 was nothing",
                    client.drainAsText());
        }
    }

    /** Compacts to the current revision, and runs all threads in a random order until it ends. */
    private void compactWhileReading(Random random) {
        compact();
        while (state.kv().isCompactionPending()) {
            state.compactStep(1000);
            fixture.commit();
            if (random.nextInt(4) == 0) dispatch();
            readers.get(random.nextInt(readers.size())).read();
            state.checkInvariants();
            assertTrue(budget.responses().usedBytes() <= budget.responses().capacityBytes() * 3);
        }
        dispatch();
        readers.forEach(Reader::drain);
    }

    private void compact() {
        fixture.compact(state.revision());
        fixture.commit();
    }

    private void dispatch() {
        while (!dispatcherTasks.isEmpty()) dispatcherTasks.remove().run();
    }

    /** Puts keys in one transaction, or in a burst of revisions. */
    private void putKeys(int count, long lease, boolean inOneRevision) {
        List<Command.Op> ops = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            String key = "k%03d".formatted(i);
            var put = new Command.Put(bytes(key + PADDING), bytes(key), lease);
            expect(key, values.put(key, key));
            if (inOneRevision) {
                ops.add(put);
            } else {
                fixture.apply(put);
                fixture.commit();
            }
        }
        if (inOneRevision) fixture.apply(Requests.txn(List.of(), ops, List.of()));
    }

    private void deleteKeys(Command deletion) {
        for (String key : List.copyOf(values.keySet())) {
            if (key.startsWith("k")) expect(key, values.remove(key));
        }
        fixture.apply(deletion);
    }

    private void putOther() {
        String value = String.valueOf(state.revision() + 1);
        expect("other", values.put("other", value));
        fixture.put("other", value);
    }

    /** Records a change in the next revision. */
    private void expect(String key, String previous) {
        for (Reader reader : readers) {
            if (!key.startsWith(reader.prefix)) continue;
            reader.expected.add(
                    new Change(state.revision() + 1, key, reader.prevKv ? previous : null));
        }
    }

    private Reader watch(String prefix, boolean prevKv) {
        Reader reader = new Reader(new WatchClient(state), prefix, prevKv, new ArrayDeque<>());
        reader.client.stream.create(0, query(prefix, 0, prevKv));
        assertInstanceOf(WatchMessage.Created.class, reader.client.stream.next());
        readers.add(reader);
        return reader;
    }

    private static WatchQuery query(String prefix, long revision, boolean prevKv) {
        return new WatchQuery(
                bytes(prefix), bytes(prefix + "~"), revision, false, false, prevKv, false, false);
    }

    private record Change(long revision, String key, String previous) {
        static Change of(WatchEvent event) {
            String key = text(event.key());
            byte[] previous = event.previousKeyValue();
            return new Change(
                    event.revision(),
                    key.startsWith("k") ? key.substring(0, key.length() - PADDING.length()) : key,
                    previous == null ? null : text(KeyValueCodec.decode(previous).value()));
        }
    }

    private record Reader(
            WatchClient client, String prefix, boolean prevKv, Queue<Change> expected) {
        /** Reads and checks one message, and returns false if there is none. */
        boolean read() {
            WatchMessage message = WatchClient.load(client.stream.next());
            if (message == null) return false;
            for (WatchEvent event : WatchClient.events(message)) {
                assertEquals(expected.poll(), Change.of(event));
            }
            return true;
        }

        void drain() {
            boolean more = true;
            while (more) more = read();
        }
    }
}
