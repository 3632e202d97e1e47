package io.quorate.engine.v2store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.v2store.V2Command.CompareAndDelete;
import io.quorate.engine.v2store.V2Command.CompareAndSwap;
import io.quorate.engine.v2store.V2Command.Create;
import io.quorate.engine.v2store.V2Command.Delete;
import io.quorate.engine.v2store.V2Command.Expire;
import io.quorate.engine.v2store.V2Command.Precondition;
import io.quorate.engine.v2store.V2Command.Set;
import io.quorate.engine.v2store.V2Command.Update;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;

class V2StoreTest {
    private static final long NOW = ResultFormat.NOW;

    private static final long SECOND = 1_000_000_000;

    private final InMemoryRecords records = new InMemoryRecords();
    private final V2Store store = new V2Store();

    private V2Result apply(V2Command command) {
        return store.apply(command, records);
    }

    private String applyAndFormat(V2Command command) {
        return ResultFormat.format(apply(command));
    }

    private static Set set(String path, String value) {
        return new Set(path, value, false, 0, false, NOW);
    }

    private static Set set(String path, String value, long ttlSeconds) {
        return new Set(path, value, false, NOW + ttlSeconds * SECOND, false, NOW);
    }

    private static Set setDirectory(String path) {
        return new Set(path, "", true, 0, false, NOW);
    }

    private static Update refresh(String path, long ttlSeconds) {
        return new Update(path, "", NOW + ttlSeconds * SECOND, true, NOW);
    }

    @Test
    @Tag("V2-12")
    @Tag("V2-30")
    void setCreatesParentsAndReplacesFile() {
        assertEquals("set /1/a/b=x @1,1", applyAndFormat(set("/1/a/b", "x")));
        assertEquals("set /1/a/b=y @2,2 was x @1,1", applyAndFormat(set("/1/a/b", "y")));
        assertEquals("/1/a/ @1,1", ResultFormat.format(store.get("/1/a")));
        assertEquals("102 /1/a @2", applyAndFormat(set("/1/a", "z")));
        assertEquals("104 /1/a/b @2", applyAndFormat(set("/1/a/b/c", "z")));
        assertEquals("107 / @2", applyAndFormat(set("/1", "z")));
        assertEquals("set /1/a/b/ @3,3 was y @2,2", applyAndFormat(setDirectory("/1/a/b")));
        assertEquals("102 /1/a/b @3", applyAndFormat(setDirectory("/1/a/b")));
    }

    @Test
    @Tag("V2-11")
    void errorNamesFirstMissingSegment() {
        apply(set("/1/a/b", "x"));
        assertEquals("100 /1/a/c @1", ResultFormat.format(store.get("/1/a/c/d")));
        assertEquals("104 /1/a/b @1", ResultFormat.format(store.get("/1/a/b/d")));
    }

    @Test
    @Tag("V2-15")
    @Tag("V2-24")
    void createRejectsExistingNode() {
        assertEquals(
                "create /1/a=x @1,1",
                applyAndFormat(new Create("/1/a", "x", false, false, 0, NOW)));
        assertEquals("105 /1/a @1", applyAndFormat(new Create("/1/a", "x", true, false, 0, NOW)));
        assertEquals(
                "create /1/q/00000000000000000002=x @2,2",
                applyAndFormat(new Create("/1/q", "x", false, true, 0, NOW)));
        assertEquals("104 /1/a @2", applyAndFormat(new Create("/1/a", "x", false, true, 0, NOW)));
    }

    @Test
    @Tag("V2-14")
    @Tag("V2-50")
    void updateKeepsCreatedIndexAndResetsTtl() {
        apply(set("/1/a", "x", 100));
        assertEquals(
                "update /1/a=y @2,1 was x @1,1 +100",
                applyAndFormat(new Update("/1/a", "y", 0, false, NOW)));
        assertEquals("100 /1/b @2", applyAndFormat(new Update("/1/b", "y", 0, false, NOW)));
        apply(setDirectory("/1/d"));
        assertEquals("102 /1/d @3", applyAndFormat(new Update("/1/d", "y", 0, false, NOW)));
    }

    @Test
    @Tag("V2-48")
    void updatingDirectoryTtlKeepsModifiedIndex() {
        apply(set("/1/d/a", "x"));
        assertEquals(
                "update /1/d/ @1,1 +30 was / @1,1",
                applyAndFormat(new Update("/1/d", "", NOW + 30 * SECOND, false, NOW)));
        assertEquals("/1/d/ @1,1 +30", ResultFormat.format(store.get("/1/d")));
        assertEquals("/1/d/a=x @1,1", ResultFormat.format(store.get("/1/d/a")));
    }

    @Test
    @Tag("V2-22")
    void refreshKeepsValueAndDoesNotNotifyWatchers() {
        apply(set("/1/a", "x", 100));
        V2Watcher watcher = watch("/1/a", false, false, 0);
        assertEquals("update /1/a=x @2,1 +50 was x @1,1 +100", applyAndFormat(refresh("/1/a", 50)));
        assertEquals("", pollFormatted(watcher));
        assertEquals("", pollFormatted(watch("/1/a", false, false, 2)));
        assertEquals("100 /1/b @2", applyAndFormat(new Set("/1/b", "", false, NOW + 1, true, NOW)));
    }

    @Test
    @Tag("V2-16")
    @Tag("V2-49")
    void compareAndSwapChecksValueAndIndex() {
        apply(set("/1/a", "1"));
        assertEquals(
                "compareAndSwap /1/a=2 @2,1 was 1 @1,1",
                applyAndFormat(compareAndSwap("/1/a", "1", 0, "2")));
        assertEquals("101 [3 != 2] @2", applyAndFormat(compareAndSwap("/1/a", "3", 0, "9")));
        assertEquals(
                "101 [7 != 2] [1 != 2] @2", applyAndFormat(compareAndSwap("/1/a", "7", 1, "9")));
        assertEquals("101 [1 != 2] @2", applyAndFormat(compareAndSwap("/1/a", "2", 1, "9")));
        assertEquals(
                "compareAndSwap /1/a=3 @3,1 was 2 @2,1",
                applyAndFormat(compareAndSwap("/1/a", "2", 2, "3")));
        assertEquals("100 /1/b @3", applyAndFormat(compareAndSwap("/1/b", "2", 2, "3")));
        apply(setDirectory("/1/d"));
        assertEquals("102 /1/d @4", applyAndFormat(compareAndSwap("/1/d", "2", 0, "3")));
    }

    private static CompareAndSwap compareAndSwap(
            String path, String value, long index, String newValue) {
        return new CompareAndSwap(path, new Precondition(value, index), newValue, 0, false, NOW);
    }

    @Test
    @Tag("V2-25")
    @Tag("V2-26")
    @Tag("V2-27")
    void deletingDirectoryRequiresDirOrRecursiveFlag() {
        apply(set("/1/d/a", "x"));
        apply(set("/1/d/b", "y"));
        assertEquals("102 /1/d @2", applyAndFormat(new Delete("/1/d", false, false, NOW)));
        assertEquals("108 /1/d @2", applyAndFormat(new Delete("/1/d", true, false, NOW)));
        assertEquals(
                "delete /1/d/a gone @3 was x @1,1",
                applyAndFormat(new Delete("/1/d/a", true, true, NOW)));
        assertEquals(
                "delete /1/d gone @4 was / @1,1",
                applyAndFormat(new Delete("/1/d", false, true, NOW)));
        assertEquals("100 /1/d @4", ResultFormat.format(store.get("/1/d/b")));
        assertEquals("107 / @4", applyAndFormat(new Delete("/1", true, true, NOW)));
        apply(set("/1/a", "1"));
        assertEquals(
                "101 [0 != 1] @5",
                applyAndFormat(new CompareAndDelete("/1/a", new Precondition("0", 0), NOW)));
        assertEquals(
                "compareAndDelete /1/a gone @6 was 1 @5,5",
                applyAndFormat(new CompareAndDelete("/1/a", new Precondition("1", 5), NOW)));
        assertTrue(records.table(V2RecordSink.Table.NODES).isEmpty());
    }

    @Test
    @Tag("V2-39")
    @Tag("V2-47")
    void nodesExpireInOrderWithTheirDescendants() {
        apply(set("/1/late", "x", 20));
        apply(set("/1/early", "x", 5));
        apply(set("/1/d/a", "x", 7));
        apply(new Update("/1/d", "", NOW + 6 * SECOND, false, NOW));
        assertEquals(NOW + 5 * SECOND, store.nextExpiry());
        V2Watcher watcher = watch("/1/d/a", false, false, 0);
        assertEquals("expired 2 @6", applyAndFormat(new Expire(NOW + 10 * SECOND)));
        assertEquals("expire /1/d gone @6 was / @3,3 +-4", pollFormatted(watcher));
        assertEquals("expired 0 @6", applyAndFormat(new Expire(NOW + 10 * SECOND)));
        assertEquals(NOW + 20 * SECOND, store.nextExpiry());
    }

    @Test
    @Tag("V2-33")
    @Tag("V2-36")
    void watchReplaysEventsWithinHistory() {
        for (int i = 1; i <= 1100; i++) {
            apply(set(i % 100 == 0 ? "/1/a" : "/1/other", "" + i));
        }
        assertEquals(
                "set /1/a=200 @200,200 was 100 @100,100",
                pollFormatted(watch("/1/a", false, false, 101)));
        assertEquals(
                "401 the requested history has been cleared [101/100] @1100",
                ResultFormat.format(
                        (V2Result.Rejection) store.watch("/1/a", false, false, 100, () -> {})));
        V2Watcher streamingWatcher = watch("/1/a", false, true, 850);
        apply(set("/1/a", "new"));
        assertEquals(
                List.of("900", "1000", "1100", "new"),
                drain(streamingWatcher).stream().map(V2StoreTest::value).toList());
        V2Watcher futureIndexWatcher = watch("/1/a", false, false, 1103);
        apply(set("/1/a", "before-start-index"));
        apply(set("/1/a", "now"));
        assertEquals("now", value(futureIndexWatcher.poll().orElseThrow()));
    }

    private static String value(V2StoreEvent event) {
        return ((V2Node.File) event.node()).value();
    }

    @Test
    @Tag("V2-31")
    @Tag("V2-34")
    void recursiveWatchSkipsHiddenNodes() {
        V2Watcher ancestorWatcher = watch("/1", true, true, 0);
        V2Watcher directoryWatcher = watch("/1/d", false, false, 0);
        V2Watcher hiddenNodeWatcher = watch("/1/d/_h", true, false, 0);
        V2Watcher childWatcher = watch("/1/d/a", false, false, 0);
        V2Watcher missingNodeWatcher = watch("/1/d/none", false, false, 0);
        apply(set("/1/d/a", "x"));
        apply(set("/1/d/_h/a", "x"));
        assertEquals("set /1/d/a=x @1,1", pollFormatted(ancestorWatcher));
        assertEquals("set /1/d/_h/a=x @2,2", pollFormatted(hiddenNodeWatcher));
        assertEquals("", pollFormatted(directoryWatcher));
        assertEquals("set /1/d/a=x @1,1", pollFormatted(childWatcher));
        childWatcher = watch("/1/d/a", false, false, 0);
        V2Watcher streamingDirectoryWatcher = watch("/1/d", true, true, 0);
        apply(new Delete("/1/d", false, true, NOW));
        String deleteEvent = "delete /1/d gone @3 was / @1,1";
        assertEquals(deleteEvent, pollFormatted(childWatcher));
        assertEquals(deleteEvent, pollFormatted(directoryWatcher));
        assertEquals("", pollFormatted(missingNodeWatcher));
        assertEquals(
                List.of(deleteEvent),
                drain(ancestorWatcher).stream().map(ResultFormat::format).toList());
        assertEquals(
                List.of(deleteEvent, deleteEvent),
                drain(streamingDirectoryWatcher).stream().map(ResultFormat::format).toList());
    }

    @Test
    @Tag("V2-37")
    void streamingWatchEndsWhenQueueOverflows() {
        V2Watcher streamingWatcher = watch("/1/a", false, true, 0);
        for (int i = 0; i < 101; i++) {
            apply(set("/1/a", "" + i));
        }
        assertTrue(streamingWatcher.isEnded());
        assertEquals(100, drain(streamingWatcher).size());
        assertEquals(0, store.watcherCount());
    }

    @Test
    void reloadRestoresNodesAndHistory() {
        long seed = new Random().nextLong();
        Random random = new Random(seed);
        for (int i = 0; i < 3000; i++) {
            apply(RandomCommands.next(random, store.index(), NOW));
            if (i % 500 == 0) {
                store.recordClusterChange(records);
            }
        }
        V2Store reloadedStore = new V2Store(records.loader());
        assertEquals(
                ResultFormat.formatAllNodes(store),
                ResultFormat.formatAllNodes(reloadedStore),
                "seed " + seed);
        assertEquals(store.hash(), reloadedStore.hash(), "seed " + seed);
        assertEquals(
                store.hash().hash(),
                reloadedStore.hash(store.index()).orElseThrow(),
                "seed " + seed);
        assertEquals(store.memoryBytes(), reloadedStore.memoryBytes(), "seed " + seed);
        assertEquals(store.nextExpiry(), reloadedStore.nextExpiry(), "seed " + seed);
        long sinceIndex = Math.max(1, store.index() - 900);
        assertEquals(
                readHistory(store, sinceIndex),
                readHistory(reloadedStore, sinceIndex),
                "seed " + seed);
    }

    private static List<V2StoreEvent> readHistory(V2Store store, long sinceIndex) {
        return drain((V2Watcher) store.watch("/1", true, true, sinceIndex, () -> {}));
    }

    @Test
    void loadRejectsInconsistentOrMalformedRecords() {
        apply(set("/1/a", "x"));
        records.put(
                V2RecordSink.Table.NODES,
                V2RecordCodec.key("/1/a"),
                V2RecordCodec.encode("/1/a", new V2Node.File("y", 0, 1, 1)));
        assertThrows(IllegalArgumentException.class, () -> new V2Store(records.loader()));
        records.put(V2RecordSink.Table.NODES, V2RecordCodec.key("/1/a"), new byte[] {9});
        assertThrows(IllegalArgumentException.class, records::loader);
    }

    @Test
    void supportsPathsLongerThanStorageKeyLimit() {
        String deepPath = "/1" + "/deep".repeat(500);
        apply(set(deepPath + "/a", "x"));
        assertTrue(
                records.table(V2RecordSink.Table.NODES).keySet().stream()
                        .allMatch(key -> key.length <= 1000));
        V2Store reloadedStore = new V2Store(records.loader());
        assertEquals(store.get(deepPath + "/a"), reloadedStore.get(deepPath + "/a"));
        apply(new Delete("/1/deep", false, true, NOW));
        assertTrue(records.table(V2RecordSink.Table.NODES).isEmpty());
    }

    @Test
    void watchReceivesMissedEventsAfterReplace() {
        V2Watcher watcherWithinHistory = watch("/1/a", false, false, 0);
        InMemoryRecords leaderRecords = new InMemoryRecords();
        V2Store leaderStore = new V2Store();
        leaderStore.apply(set("/1/b", "x"), leaderRecords);
        leaderStore.apply(set("/1/a", "x"), leaderRecords);
        store.replace(leaderRecords.loader());
        assertEquals("set /1/a=x @2,2", pollFormatted(watcherWithinHistory));
        V2Watcher watcherBeyondHistory = watch("/1/a", false, false, 0);
        for (int i = 0; i < 1100; i++) {
            leaderStore.apply(set("/1/b", "x"), leaderRecords);
        }
        store.replace(leaderRecords.loader());
        assertTrue(watcherBeyondHistory.isEnded());
        assertEquals("", pollFormatted(watcherBeyondHistory));
        assertEquals(leaderStore.hash(), store.hash());
    }

    private V2Watcher watch(String path, boolean recursive, boolean stream, long sinceIndex) {
        return (V2Watcher) store.watch(path, recursive, stream, sinceIndex, () -> {});
    }

    private static String pollFormatted(V2Watcher watcher) {
        return watcher.poll().map(ResultFormat::format).orElse("");
    }

    private static List<V2StoreEvent> drain(V2Watcher watcher) {
        List<V2StoreEvent> events = new ArrayList<>();
        for (var next = watcher.poll(); next.isPresent(); next = watcher.poll()) {
            events.add(next.get());
        }
        return events;
    }
}
