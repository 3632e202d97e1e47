package io.quorate.engine.v2store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.v2store.V2RecordSink.Table;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;

class V2StoreMemoryTest {
    private static final long NOW = ResultFormat.NOW;
    private static final String LARGE = "x".repeat(80_000);

    private final InMemoryRecords records = new InMemoryRecords();
    private final V2Store store = new V2Store();

    private V2StoreEvent set(String path, String value) {
        return (V2StoreEvent)
                store.apply(new V2Command.Set(path, value, false, 0, false, NOW), records);
    }

    private static long storedEventBytes(InMemoryRecords records) {
        return records.table(Table.EVENTS).values().stream()
                .mapToLong(record -> record.length)
                .sum();
    }

    private static V2WatchResult watch(V2Store store, long sinceIndex) {
        return store.watch("/1", true, true, sinceIndex, () -> {});
    }

    @Test
    void historyOfLargeValuesIsBoundedInMemoryAndInStorage() {
        for (int i = 0; i < 200; i++) set("/1/a", LARGE);

        assertTrue(store.memoryBytes() < V2History.MAX_BYTES + 2L * LARGE.length());
        assertTrue(storedEventBytes(records) < V2History.MAX_BYTES);
        assertEquals(storedEventBytes(records), store.historyRecordBytes());
        assertInstanceOf(V2Result.Rejection.class, watch(store, 140));
        assertInstanceOf(V2Watcher.class, watch(store, 150));
        assertEquals(store.memoryBytes(), new V2Store(records.loader()).memoryBytes());
    }

    @Test
    void oversizedHistoryOfAnEarlierReleaseIsTrimmedAndDeletedWithTheNextEvent() {
        var oldRecords = new InMemoryRecords();
        for (int i = 0; i < 1050; i++) {
            V2StoreEvent event = set("/1/a", i < 900 ? "small" : LARGE);
            byte[] record = V2RecordCodec.encode(event, store.hash(event.index()).orElseThrow());
            oldRecords.put(Table.EVENTS, V2RecordCodec.key(event.index()), record);
        }
        oldRecords.table(Table.NODES).putAll(records.table(Table.NODES));

        var upgraded = new V2Store(oldRecords.loader());

        assertEquals(store.memoryBytes(), upgraded.memoryBytes());
        assertEquals(watch(store, 1), watch(upgraded, 1));
        store.recordClusterChange(records);
        upgraded.recordClusterChange(oldRecords);
        assertEquals(records.table(Table.EVENTS).keySet(), oldRecords.table(Table.EVENTS).keySet());
    }

    @Test
    void massExpiryWritesOnlyTheEventsThatRemainInTheHistory() {
        for (int i = 0; i < 300; i++) {
            store.apply(new V2Command.Set("/1/" + i, LARGE, false, NOW + 1, false, NOW), records);
        }
        long[] writtenBytes = {0};

        store.apply(
                new V2Command.Expire(NOW + 1),
                new V2RecordSink() {
                    @Override
                    public void put(Table table, byte[] key, byte[] record) {
                        writtenBytes[0] += record.length;
                        records.put(table, key, record);
                    }

                    @Override
                    public void delete(Table table, byte[] key) {
                        records.delete(table, key);
                    }
                });

        assertTrue(writtenBytes[0] < V2History.MAX_BYTES);
        assertEquals(store.hash(), new V2Store(records.loader()).hash());
    }

    @Test
    void memoryBytesCountsEachDirectoryOfADeepKeyUntilItIsDeleted() {
        set("/1" + "/deep".repeat(999), "");
        assertTrue(store.memoryBytes() > 999 * 200);

        store.apply(new V2Command.Delete("/1/deep", true, true, NOW), records);

        assertTrue(store.memoryBytes() < 10_000);
    }

    @Test
    void failedComparisonQuotesOnlyTheStartOfALargeValue() {
        set("/1/a", LARGE);
        var delete =
                new V2Command.CompareAndDelete("/1/a", new V2Command.Precondition("y", 0), NOW);

        var rejection = (V2Result.Rejection) store.apply(delete, records);

        assertEquals("[y != " + "x".repeat(4096) + "...]", rejection.cause());
    }

    @Test
    void stalledWatcherLosesLargeEventsButKeepsASmallOne() {
        var large = (V2Watcher) store.watch("/1/large", false, false, 0, () -> {});
        var small = (V2Watcher) store.watch("/1/small", false, false, 0, () -> {});
        set("/1/large", LARGE);
        set("/1/small", "x");
        for (int i = 0; i < 60; i++) set("/1/other", LARGE);
        assertTrue(large.nextEventBytes() > LARGE.length());

        for (int i = 0; i < 60; i++) set("/1/other", LARGE);

        assertTrue(large.isEnded());
        assertFalse(large.poll().isPresent());
        assertTrue(small.poll().isPresent());
    }

    @Test
    void cursorReadsItsIndexWhileOtherAndNewerNodesChange() {
        set("/1/d/a/x", "1");
        set("/1/d/b", "2");
        try (V2Cursor cursor = store.openCursor("/1/d").orElseThrow()) {
            for (int i = 0; i < 100; i++) {
                set("/1/d/b", LARGE);
                set("/1/other", LARGE);
            }
            List<String> paths = new ArrayList<>();
            while (cursor.next(true)) {
                paths.add(cursor.path() + "@" + cursor.node().modifiedIndex());
            }

            assertEquals(List.of("/1/d/a@1", "/1/d/a/x@1", "/1/d/b@2"), paths);
        }
    }

    @Test
    void cursorIsRevokedWhenItRetainsALargeDeletedDirectory() {
        for (int i = 0; i < 100; i++) set("/1/d/" + i, LARGE);
        try (V2Cursor cursor = store.openCursor("/1").orElseThrow()) {
            store.apply(new V2Command.Delete("/1/d", true, true, NOW), records);

            assertThrows(V2Cursor.RevokedException.class, () -> cursor.next(true));
        }
    }

    @Test
    void readsFailAfterAFailedReload() {
        set("/2/enabled", "true");

        assertThrows(
                IllegalArgumentException.class,
                () -> store.reload(loader -> loader.add(Table.NODES, new byte[1], new byte[1])));

        assertThrows(IllegalStateException.class, () -> store.peek("/2/enabled"));
    }
}
