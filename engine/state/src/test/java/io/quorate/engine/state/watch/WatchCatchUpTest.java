package io.quorate.engine.state.watch;

import static io.quorate.engine.state.Requests.bytes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.state.Requests;
import io.quorate.engine.state.StateMachineFixture;
import io.quorate.engine.state.StateOptions;
import io.quorate.engine.state.StateWriter;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.index.KeyRange;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * Tests what a watch from a past revision receives, and how many records the store reads for it.
 * Nothing is cached, as after a restart.
 */
class WatchCatchUpTest {
    private static final int WIDE_KEYS = 30_000;
    private static final String UNRELATED_VALUE = "u".repeat(1000);

    private final StateMachineFixture fixture = new StateMachineFixture();

    WatchCatchUpTest() {
        fixture.state = StateWriter.open(fixture.store, new StateOptions(0, 0));
    }

    @AfterEach
    void close() {
        fixture.close();
    }

    /** Large values make pages, and previous key-values make each page a separate read. */
    @ParameterizedTest
    @CsvSource({
        "w/00000, '',      1,   1,     false",
        "w/00000, w/00100, 1,   1,     false",
        "w/,      w0,      300, 1,     false",
        "w/,      w0,      300, 1,     true",
        "w/,      w0,      300, 10000, true",
        "w/00000, w/00100, 1,   50000, true",
    })
    @Tag("ci")
    void readsFollowTheEventsAndNotTheHistory(
            String key, String end, int events, int valueBytes, boolean prevKv) {
        putWideKeys();
        long start = fixture.state.revision() + 1;
        for (int i = 0; i < 300; i++) {
            putUnrelated(30);
            fixture.put(wideKey(i * 100), "v".repeat(valueBytes));
        }
        var query =
                new WatchQuery(bytes(key), bytes(end), start, false, false, prevKv, false, false);

        assertEquals(events, catchUp(query).size());
        assertReadsAtMost(4 * events);
    }

    @Test
    void pagesThatWereEvictedAreFoundAgainWithoutAScan() {
        long start = fixture.state.revision() + 1;
        for (int i = 0; i < 20; i++) {
            putUnrelated(200);
            fixture.put("k", "v".repeat(40_000));
        }
        fixture.commit();
        try (WatchClient client = new WatchClient(fixture.state)) {
            client.watch("k", start);
            client.stream.next();
            var message = assertInstanceOf(WatchMessage.Events.class, client.stream.next());
            var cursor = assertInstanceOf(PagedEvents.class, message.events());
            for (int i = 1; i <= 20; i++, cursor.advance()) {
                cursor.evict();
                assertEquals(i, cursor.peek().decodedKeyValue().version());
            }
        }
        assertReadsAtMost(3 * 20);
    }

    @Test
    void filteredEventsAreNotRead() {
        long start = fixture.state.revision() + 1;
        putWideKeys();
        fixture.delete(wideKey(7));
        var noPuts =
                new WatchQuery(bytes("w/"), bytes("w0"), start, true, false, false, false, false);

        assertEquals(1, catchUp(noPuts).size());
        assertReadsAtMost(WIDE_KEYS / 100);
    }

    @Test
    void watchFromTheCompactRevisionScansOnlyThatRevision() {
        fixture.put("k", "1");
        fixture.delete("k");
        long start = fixture.state.revision();
        putUnrelated(5000);
        fixture.put("k", "2");
        fixture.compact(start);
        fixture.finishCompaction();

        assertEquals(
                List.of("DELETE k@" + start, "PUT k@" + fixture.state.revision()),
                catchUp(WatchQuery.key(bytes("k"), start)));
        assertReadsAtMost(2);
    }

    /** A search would walk all remaining changes for each message. */
    @Test
    void rangeWithMostOfTheChangesIsScanned() {
        long start = fixture.state.revision() + 1;
        putWideKeys();

        assertEquals(WIDE_KEYS, catchUp(WatchQuery.range(bytes("w/"), bytes("w0"), start)).size());
        assertTrue(fixture.store.scannedRecords.get() > WIDE_KEYS * 3 / 4);
        assertReadsAtMost(WIDE_KEYS + 100);
    }

    @Test
    void scanIsAbandonedWhereTheHistoryIsUnrelated() {
        long start = fixture.state.revision() + 1;
        putUnrelated(10_000);
        putWideKeys();

        assertEquals(WIDE_KEYS, catchUp(WatchQuery.range(bytes("w/"), bytes("w0"), start)).size());
        assertReadsAtMost(WIDE_KEYS + 100);
    }

    @Test
    void watchersOfTheSameRangeShareTheirReads() {
        putWideKeys();
        long start = fixture.state.revision() + 1;
        int changes = 2500;
        for (int i = 0; i < changes; i++) {
            fixture.put(wideKey(i * 12), "v");
            putUnrelated(3);
        }
        fixture.commit();
        List<WatchClient> clients = new ArrayList<>();
        for (int i = 0; i < 50; i++) {
            clients.add(new WatchClient(fixture.state));
            clients.getLast().watch("w/", "w0", start + 4 * 7 * i);
        }

        for (int i = 0; i < clients.size(); i++) {
            assertEquals(changes - 7 * i, eventsOf(clients.get(i).drain()).size());
        }
        assertReadsAtMost(4 * changes);
        clients.forEach(WatchClient::close);
    }

    /** The consumer yields only between batches. */
    @Test
    void batchEndsAfterALongSearchWithoutEvents() {
        for (int i = 0; i < 5000; i++) fixture.put("k", "");
        var noPuts = new WatchQuery(bytes("k"), bytes(""), 1, true, false, false, false, false);
        var watcher = new Watcher(null, 0, noPuts, KeyRange.of(bytes("k"), bytes("")), -1);
        watcher.nextRevision = 1;
        List<Watcher> watchers = Collections.nCopies(HistoryBatch.MAX_WATCHERS, watcher);

        HistoryBatch batch = HistoryBatch.read(fixture.state.watches().hub.reader, watchers);

        assertTrue(batch.parts.size() < 50, batch.parts.size() + " searches");
    }

    @Test
    void onlyItsOwnEventsKeepAWatcherUnsynced() {
        putWideKeys();
        WatchQuery query = WatchQuery.key(bytes(wideKey(500)), 0);
        var watcher = new Watcher(null, 0, query, KeyRange.of(query.key(), query.rangeEnd()), -1);
        watcher.nextRevision = fixture.state.revision() + 1;
        HistoryReader reader = fixture.state.watches().hub.reader;

        fixture.put(wideKey(499), "");
        fixture.delete(wideKey(501));
        assertFalse(reader.mayHaveEvents(watcher));
        fixture.delete(wideKey(500));
        assertTrue(reader.mayHaveEvents(watcher));
        fixture.compact(fixture.state.revision());
        fixture.finishCompaction();
        assertTrue(reader.mayHaveEvents(watcher), "the tombstone has left the index");
    }

    /**
     * Compares with a list of all changes. The history has dense and sparse stretches, hot keys,
     * long keys and large revisions, so that the access paths alternate.
     */
    @Test
    @Tag("WA-22")
    void clientThatResumesAfterEachHeaderReceivesEveryEventOnce() {
        long seed = Long.getLong("quorate.state.seed", new Random().nextLong());
        System.out.println("replay with -Dquorate.state.seed=" + seed);
        Random random = new Random(seed);
        List<Change> changes = writeRandomHistory(random);
        long compactRevision = changes.get(random.nextInt(changes.size() / 4)).revision;
        fixture.compact(compactRevision);
        fixture.commit();
        while (fixture.state.kv().isCompactionPending()) {
            fixture.state.compactStep(100_000);
            fixture.commit();
        }

        // An unsynced watch keeps the cache from being cleared when a stream ends.
        WatchClient idle = new WatchClient(fixture.state);
        idle.watch("idle", compactRevision);
        int first = 0;
        int width = 1;
        for (int i = 0; i < Integer.getInteger("quorate.state.watches", 80); i++) {
            long start = random.nextLong(compactRevision, fixture.state.revision());
            if (random.nextBoolean()) start = compactRevision;
            if (random.nextBoolean()) {
                first = random.nextBoolean() ? random.nextInt(3) : random.nextInt(WIDE_KEYS);
                width = 1 << random.nextInt(17);
            }
            byte[] end = bytes(width == 1 ? "" : wideKey(first + width));
            int filter = random.nextInt(5);
            var query =
                    new WatchQuery(
                            bytes(wideKey(first)),
                            end,
                            start,
                            filter == 0,
                            filter == 1,
                            random.nextBoolean(),
                            false,
                            false);
            assertEquals(expected(changes, query), resumeAfterEachHeader(query));
        }
        idle.close();
    }

    private record Change(String key, long revision, boolean delete) {}

    private List<Change> writeRandomHistory(Random random) {
        List<Change> changes = new ArrayList<>();
        TreeSet<String> live = new TreeSet<>();
        for (int stretch = 0; stretch < 40; stretch++) {
            if (random.nextBoolean()) putUnrelated(random.nextInt(1000));
            int keyCount = random.nextInt(3) == 0 ? 3 : WIDE_KEYS;
            for (int i = 0; i < 1000; i++) {
                int number = random.nextInt(keyCount);
                String key = wideKey(number) + (number % 97 == 5 ? "x".repeat(300) : "");
                long revision = fixture.state.revision() + 1;
                if (random.nextInt(10) > 0) {
                    fixture.put(key, "v".repeat(random.nextInt(200) == 0 ? 100_000 : 10));
                    live.add(key);
                    changes.add(new Change(key, revision, false));
                } else {
                    String end = wideKey(number + (random.nextInt(200) == 0 ? 20_000 : 2));
                    fixture.apply(Requests.delete(key, end));
                    var deleted = live.subSet(key, end);
                    deleted.forEach(name -> changes.add(new Change(name, revision, true)));
                    deleted.clear();
                }
            }
        }
        return changes;
    }

    private static List<String> expected(List<Change> changes, WatchQuery query) {
        KeyRange range = KeyRange.of(query.key(), query.rangeEnd());
        return changes.stream()
                .filter(change -> change.revision >= query.startRevision())
                .filter(change -> change.delete ? !query.noDeletes() : !query.noPuts())
                .filter(change -> range.contains(bytes(change.key)))
                .map(change ->
                        (change.delete ? "DELETE " : "PUT ") + change.key + "@" + change.revision)
                .toList();
    }

    /** Opens a new stream for each message. */
    private List<String> resumeAfterEachHeader(WatchQuery query) {
        List<String> events = new ArrayList<>();
        for (long next = query.startRevision(); ; ) {
            try (WatchClient client = new WatchClient(fixture.state)) {
                client.stream.create(
                        0,
                        new WatchQuery(
                                query.key(),
                                query.rangeEnd(),
                                next,
                                query.noPuts(),
                                query.noDeletes(),
                                query.prevKv(),
                                false,
                                false));
                assertInstanceOf(WatchMessage.Created.class, client.stream.next());
                WatchMessage message = WatchClient.load(client.stream.next());
                if (message == null) return events;
                WatchClient.events(message).forEach(event -> events.add(event.toString()));
                next = ((WatchMessage.Events) message).revision() + 1;
            }
        }
    }

    private List<String> catchUp(WatchQuery query) {
        fixture.commit();
        fixture.store.scannedRecords.set(0);
        fixture.store.lookedUpRecords.set(0);
        try (WatchClient client = new WatchClient(fixture.state)) {
            client.stream.create(0, query);
            List<WatchMessage> messages = client.drain();
            assertEquals(0, fixture.state.watches().slowWatcherCount());
            return eventsOf(messages);
        }
    }

    /** Returns the events that follow the first message. */
    private static List<String> eventsOf(List<WatchMessage> messages) {
        return messages.stream()
                .skip(1)
                .flatMap(message -> WatchClient.events(message).stream())
                .map(WatchEvent::toString)
                .toList();
    }

    private void assertReadsAtMost(int records) {
        int reads = fixture.store.scannedRecords.get() + fixture.store.lookedUpRecords.get();
        assertTrue(reads <= records, reads + " records were read instead of " + records);
    }

    private void putWideKeys() {
        for (int first = 0; first < WIDE_KEYS; first += 100) {
            List<Command.Op> puts =
                    IntStream.range(first, first + 100)
                            .<Command.Op>mapToObj(i -> Requests.put(wideKey(i), ""))
                            .toList();
            fixture.apply(Requests.txn(List.of(), puts, List.of()));
        }
    }

    private void putUnrelated(int count) {
        for (int i = 0; i < count; i++) fixture.put("unrelated/" + i % 100, UNRELATED_VALUE);
    }

    private static String wideKey(int number) {
        return "w/%05d".formatted(number);
    }
}
