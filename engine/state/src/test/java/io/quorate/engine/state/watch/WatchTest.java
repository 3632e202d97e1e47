package io.quorate.engine.state.watch;

import static io.quorate.engine.state.Requests.bytes;
import static io.quorate.engine.state.Requests.delete;
import static io.quorate.engine.state.Requests.op;
import static io.quorate.engine.state.Requests.put;
import static io.quorate.engine.state.Requests.txn;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.quorate.api.proto.PutRequest;
import io.quorate.engine.state.Requests;
import io.quorate.engine.state.StateMachineFixture;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.KeyValue;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Tests the messages that a watch stream delivers. */
class WatchTest {
    private final StateMachineFixture fixture = new StateMachineFixture();
    private final WatchClient client = new WatchClient(fixture.state);

    @AfterEach
    void close() {
        client.close();
        assertEquals(0, fixture.state.watches().watcherCount());
        assertEquals(0, fixture.state.watches().slowWatcherCount());
        assertEquals(0, fixture.state.watches().pendingEventCount());
        fixture.close();
    }

    @Test
    @Tag("WA-03")
    @Tag("WA-07")
    @Tag("WA-18")
    void newWatchReceivesOnlyLaterEvents() {
        fixture.put("a", "0");
        assertEquals(0, client.watch("a", 0));
        fixture.put("a", "1");
        fixture.put("b", "1");
        fixture.delete("a");
        fixture.put("a", "2");
        assertEquals(
                "created 0 @2 | 0 @3: put a=1 3 | 0 @5: del a 5 | 0 @6: new a=2 6",
                client.drainAsText());
        assertEquals("", client.drainAsText());
    }

    @Test
    @Tag("WA-16")
    @Tag("WA-17")
    void putEventHasAllFieldsAndDeleteEventOnlyKeyAndRevision() {
        client.watch("a", 0);
        fixture.put("a", "1");
        fixture.put("a", "2");
        fixture.delete("a");
        List<WatchMessage> messages = client.drain();
        KeyValue put = firstEvent(messages.get(2)).decodedKeyValue();
        assertEquals(2, put.createRevision());
        assertEquals(3, put.modRevision());
        assertEquals(2, put.version());
        KeyValue deleted = firstEvent(messages.get(3)).decodedKeyValue();
        assertArrayEquals(bytes("a"), deleted.key());
        assertEquals(4, deleted.modRevision());
        assertEquals(0, deleted.createRevision());
        assertEquals(0, deleted.version());
        assertEquals(0, deleted.value().length);
    }

    private static WatchEvent firstEvent(WatchMessage message) {
        return WatchClient.events(message).getFirst();
    }

    @Test
    @Tag("WA-19")
    @Tag("WA-20")
    @Tag("SE-07")
    void txnEventsArriveInOneMessageInOrder() {
        for (int i = 0; i < 3; i++) fixture.put("d" + i, "x");
        client.watch("a", "z", 0);
        client.watch("b", 0);
        Command.Op nested = txn(List.of(), List.of(put("e", "5"), put("b", "6")), List.of());
        fixture.txn(
                txn(
                        List.of(),
                        List.of(put("c", "1"), delete("d", "e"), put("a", "2"), nested),
                        List.of()));
        assertEquals(
                "created 0 @4 | created 1 @4"
                        + " | 0 @5: new c=1 5, del d0 5, del d1 5, del d2 5, new a=2 5, new e=5 5,"
                        + " new b=6 5 | 1 @5: new b=6 5",
                sortEventMessages(client.drainAsText()));
    }

    /**
     * Sorts the event messages, because the order of one revision's messages across watches is
     * unspecified.
     */
    private static String sortEventMessages(String output) {
        String[] parts = output.split(" \\| ");
        Arrays.sort(parts, 2, parts.length);
        return String.join(" | ", parts);
    }

    @Test
    void watchersShareEventObjects() {
        for (int i = 0; i < 3; i++) client.watch("a", 0);
        fixture.put("a", "1");
        List<WatchMessage> messages = client.drain();
        WatchMessage.Events first = (WatchMessage.Events) messages.get(3);
        WatchMessage.Events second = (WatchMessage.Events) messages.get(4);
        assertSame(firstEvent(first), firstEvent(second));
        assertSame(firstEvent(first).keyValue(), firstEvent(second).keyValue());
    }

    @Test
    void commandsWithoutChangesProduceNoEvents() {
        client.watch("", "\0", 0);
        fixture.delete("a");
        fixture.txn(txn(List.of(), List.of(op(Requests.get("a").build())), List.of()));
        fixture.assertRejected(
                EtcdError.KEY_NOT_FOUND,
                new Command.Put(
                        PutRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8("a"))
                                .setValue(ByteString.copyFromUtf8(""))
                                .setIgnoreValue(true)
                                .build()));
        assertEquals("created 0 @1", client.drainAsText());
    }

    @Test
    @Tag("WA-22")
    @Tag("WA-23")
    void watchFromPastRevisionCatchesUpAndContinues() {
        fixture.put("a", "1");
        fixture.put("b", "1");
        fixture.commit();
        fixture.put("a", "2");
        client.watch("a", 1);
        assertEquals("created 0 @4 | 0 @4: new a=1 2, put a=2 4", client.drainAsText());
        fixture.put("a", "3");
        assertEquals("0 @5: put a=3 5", client.drainAsText());
        client.watch("a", 4);
        assertEquals("created 1 @5 | 1 @5: put a=2 4, put a=3 5", client.drainAsText());
    }

    @Test
    @Tag("WA-22")
    void longHistoryArrivesInBatchesOfWholeRevisions() {
        for (int i = 0; i < 2500; i++) {
            fixture.txn(txn(List.of(), List.of(put("a", "" + i), put("b", "" + i)), List.of()));
            if (i == 1700) fixture.commit();
        }
        client.watch("a", "c", 1);
        List<WatchMessage> messages = client.drain();
        long lastRevision = 1;
        for (WatchMessage message : messages.subList(1, messages.size())) {
            List<WatchEvent> events = WatchClient.events(message);
            assertTrue(events.size() <= 2 * HistoryBatch.MAX_REVISIONS);
            assertEquals(0, events.size() % 2, "a revision was split");
            for (int i = 0; i < events.size(); i += 2) {
                assertEquals(++lastRevision, events.get(i).revision());
                assertEquals(lastRevision, events.get(i + 1).revision());
            }
        }
        assertEquals(2501, lastRevision);
        assertEquals(4, messages.size());
    }

    @Test
    @Tag("WA-08")
    @Tag("T10")
    void watchFromFutureRevisionWaitsForIt() {
        client.watch("a", 4);
        fixture.put("a", "1");
        assertFalse(client.stream.requestProgress());
        assertFalse(client.stream.requestProgress(0));
        fixture.put("a", "2");
        fixture.put("a", "3");
        assertEquals("created 0 @1 | 0 @4: put a=3 4", client.drainAsText());
        assertTrue(client.stream.requestProgress());
        assertEquals("progress -1 @4", client.drainAsText());
    }

    @Test
    @Tag("WA-04")
    @Tag("WA-05")
    void emptyKeyAndUnboundedRangeMatchEtcd() {
        long emptyKeyWatchId = client.watch("", 0);
        long allKeysWatchId = client.watch("", "\0", 0);
        long fromBWatchId = client.watch("b", "\0", 0);
        client.drainAsText();
        fixture.put("\0", "1");
        assertEquals(
                emptyKeyWatchId + " @2: new \0=1 2 | " + allKeysWatchId + " @2: new \0=1 2",
                client.drainAsText());
        fixture.put("b", "1");
        String output = client.drainAsText();
        assertTrue(output.contains(allKeysWatchId + " @3: new b=1 3"), output);
        assertTrue(output.contains(fromBWatchId + " @3: new b=1 3"), output);
    }

    @Test
    @Tag("WA-06")
    @Tag("WA-09")
    void rejectsEmptyRangeAndNegativeRevision() {
        assertEquals(WatchStream.ALL_WATCHES, client.watch("b", "b", 0));
        assertEquals(WatchStream.ALL_WATCHES, client.watch("b", "a", -1));
        assertEquals(
                "rejected @1 mvcc: watcher range is empty"
                        + " | rejected @1 etcdserver: mvcc: required revision has been compacted",
                client.drainAsText());
        assertEquals(0, fixture.state.watches().watcherCount());
    }

    @Test
    @Tag("WA-12")
    @Tag("WA-13")
    void assignsFreeIdsAndRejectsDuplicates() {
        WatchQuery query = WatchQuery.key(bytes("a"), 0);
        assertEquals(1, client.stream.create(1, query));
        assertEquals(0, client.stream.create(0, query));
        assertEquals(2, client.stream.create(0, query));
        assertEquals(WatchStream.ALL_WATCHES, client.stream.create(2, query));
        assertTrue(client.stream.cancel(2));
        assertEquals(2, client.stream.create(2, query));
        assertEquals(3, client.stream.create(0, query));
        assertEquals(
                "created 1 @1 | created 0 @1 | created 2 @1 | rejected @1 mvcc: duplicate watch ID"
                        + " provided on the WatchStream | canceled 2 @1 | created 2 @1"
                        + " | created 3 @1",
                client.drainAsText());
    }

    @Test
    @Tag("WA-27")
    void canceledWatchReceivesNoMoreEvents() {
        long id = client.watch("a", 0);
        fixture.put("a", "1");
        assertTrue(client.stream.cancel(id));
        fixture.put("a", "2");
        assertFalse(client.stream.cancel(id));
        assertFalse(client.stream.cancel(77));
        assertEquals("created 0 @1 | 0 @2: new a=1 2 | canceled 0 @2", client.drainAsText());
    }

    @Test
    @Tag("WA-14")
    void filtersDropPutsOrDeletes() {
        client.stream.create(
                1, new WatchQuery(bytes("a"), Requests.EMPTY, 0, true, false, false, false, false));
        client.stream.create(
                2, new WatchQuery(bytes("a"), Requests.EMPTY, 0, false, true, false, false, false));
        fixture.put("a", "1");
        fixture.delete("a");
        assertEquals(
                "created 1 @1 | created 2 @1 | 2 @2: new a=1 2 | 1 @3: del a 3",
                client.drainAsText());
        client.stream.create(
                3, new WatchQuery(bytes("a"), Requests.EMPTY, 1, true, false, true, false, false));
        client.stream.create(
                4, new WatchQuery(bytes("a"), Requests.EMPTY, 1, true, true, false, false, false));
        assertEquals("created 3 @3 | created 4 @3 | 3 @3: del a 3 was 1", client.drainAsText());
    }

    @Test
    @Tag("WA-15")
    void prevKvIsIncludedOnlyWhenRequested() {
        fixture.put("a", "0");
        WatchQuery query =
                new WatchQuery(bytes("a"), Requests.EMPTY, 0, false, false, true, false, false);
        client.stream.create(0, query);
        client.watch("a", 0);
        fixture.put("a", "1");
        fixture.delete("a");
        fixture.put("a", "2");
        client.drain();
        WatchQuery historicalQuery =
                new WatchQuery(bytes("a"), Requests.EMPTY, 2, false, false, true, false, false);
        client.stream.create(9, historicalQuery);
        fixture.commit();
        client.stream.create(8, historicalQuery);
        String history =
                "new a=0 2 was nothing, put a=1 3 was 0, del a 4 was 1, new a=2 5 was nothing";
        assertEquals(
                "created 9 @5 | created 8 @5 | 9 @5: " + history + " | 8 @5: " + history,
                client.drainAsText());
        fixture.put("a", "3");
        String liveOutput = client.drainAsText();
        assertTrue(liveOutput.contains("0 @6: put a=3 6 was 2"), liveOutput);
        assertTrue(
                liveOutput.contains("1 @6: put a=3 6 |") || liveOutput.endsWith("1 @6: put a=3 6"),
                liveOutput);
    }

    @Test
    @Tag("WA-15")
    void compactedPrevKvIsOmitted() {
        fixture.put("a", "0");
        fixture.put("a", "1");
        fixture.put("a", "2");
        fixture.compact(3);
        fixture.commit();
        fixture.finishCompaction();
        client.stream.create(
                0, new WatchQuery(bytes("a"), Requests.EMPTY, 3, false, false, true, false, false));
        assertEquals(
                "created 0 @4 | 0 @4: put a=1 3 was nothing, put a=2 4 was 1",
                client.drainAsText());
    }

    @Test
    @Tag("WA-10")
    @Tag("WA-11")
    @Tag("T9")
    void watchEndsOnlyIfItStartsBelowCompactRevision() {
        fixture.put("a", "1");
        fixture.put("a", "2");
        fixture.delete("a");
        fixture.put("b", "1");
        fixture.compact(4);
        fixture.commit();
        fixture.finishCompaction();
        client.watch("a", 3);
        assertEquals("created 0 @5 | compacted 0 4", client.drainAsText());
        assertFalse(client.stream.cancel(0));
        client.watch("a", 4);
        assertEquals("created 1 @5 | 1 @5: del a 4", client.drainAsText());
        fixture.put("c", "1");
        fixture.compact(5);
        fixture.finishCompaction();
        client.watch("a", 4);
        assertEquals("created 2 @6 | compacted 2 5", client.drainAsText());
    }

    @Test
    @Tag("KV-45")
    void compactionDoesNotAffectSyncedWatch() {
        client.watch("a", 0);
        fixture.put("a", "1");
        fixture.put("a", "2");
        fixture.compact(3);
        fixture.commit();
        fixture.finishCompaction();
        fixture.put("a", "3");
        assertEquals(
                "created 0 @1 | 0 @2: new a=1 2 | 0 @3: put a=2 3 | 0 @4: put a=3 4",
                client.drainAsText());
    }

    @Test
    @Tag("WA-25")
    @Tag("WA-26")
    @Tag("T5")
    void progressFollowsEventsItCovers() {
        assertFalse(client.stream.requestProgress(), "the stream has no watches");
        client.watch("a", 0);
        fixture.put("a", "1");
        fixture.put("b", "1");
        assertTrue(client.stream.requestProgress());
        assertTrue(client.stream.requestProgress(0));
        assertFalse(client.stream.requestProgress(5));
        fixture.put("a", "2");
        assertEquals(
                "created 0 @1 | 0 @2: new a=1 2 | progress -1 @3 | progress 0 @3 | 0 @4: put a=2 4",
                client.drainAsText());
    }

    @Test
    @Tag("WA-25")
    @Tag("T5")
    void noProgressWhileWatchIsUnsynced() {
        fixture.put("a", "1");
        client.watch("b", 0);
        client.watch("a", 1);
        assertFalse(client.stream.requestProgress());
        assertTrue(client.stream.requestProgress(0));
        assertFalse(client.stream.requestProgress(1));
        assertEquals(
                "created 0 @2 | created 1 @2 | progress 0 @2 | 1 @2: new a=1 2",
                client.drainAsText());
        assertTrue(client.stream.requestProgress());
        assertEquals("progress -1 @2", client.drainAsText());
    }

    /**
     * Canceling one watch must not let a progress notification overtake undelivered events of
     * another.
     */
    @Test
    @Tag("T5")
    void progressAfterCancelingUnsyncedWatchFollowsPendingEvents() {
        fixture.put("a", "1");
        long unsyncedId = client.watch("a", 1);
        client.watch("b", 0);
        assertFalse(client.stream.requestProgress());
        client.stream.cancel(unsyncedId);
        fixture.put("b", "2");
        assertTrue(client.stream.requestProgress());
        assertEquals(
                "created 0 @2 | created 1 @2 | canceled 0 @2 | 1 @3: new b=2 3 | progress -1 @3",
                client.drainAsText());
    }

    @Test
    @Tag("WA-33")
    @Tag("T7")
    void stalledConsumerUsesBoundedMemoryAndCatchesUp() {
        WatchClient otherClient = new WatchClient(fixture.state);
        client.watch("k", 0);
        otherClient.watch("k", 0);
        String value = "v".repeat(10_000);
        int writeCount = 1000;
        for (int i = 0; i < writeCount; i++) {
            fixture.put("k", value + i);
            if (i % 10 == 0) fixture.commit();
            assertEquals(
                    i == 0 ? 2 : 1, otherClient.drain().size(), "the other stream was blocked");
        }
        assertEquals(1, fixture.state.watches().slowWatcherCount());
        assertTrue(
                fixture.state.watches().pendingEventCount() * 10_000
                        <= WatchQueue.MAX_QUEUE_BYTES + 20_000);
        List<WatchMessage> messages = client.drain();
        long lastRevision = 1;
        for (WatchMessage message : messages.subList(1, messages.size())) {
            for (WatchEvent event : WatchClient.events(message)) {
                assertEquals(++lastRevision, event.revision());
            }
        }
        assertEquals(writeCount + 1, lastRevision);
        assertEquals(0, fixture.state.watches().slowWatcherCount());
        fixture.put("k", "end");
        assertEquals(1, client.drain().size());
        otherClient.close();
    }

    @Test
    @Tag("WA-33")
    @Tag("KV-45")
    void stalledConsumerIsNotifiedOfCompaction() {
        client.watch("k", 0);
        String value = "v".repeat(100_000);
        for (int i = 0; i < 50; i++) fixture.put("k", value);
        fixture.commit();
        fixture.compact(40);
        fixture.finishCompaction();
        List<WatchMessage> messages = client.drain();
        assertEquals("compacted 0 40", WatchClient.format(messages.getLast()));
        long lastRevision = 1;
        for (WatchMessage message : messages.subList(1, messages.size() - 1)) {
            assertEquals(++lastRevision, firstEvent(message).revision());
        }
        assertTrue(lastRevision < 39);
    }

    /** All watches share one stream, whose queue is bounded; no event may be lost. */
    @Test
    @Tag("T28")
    @Tag("WA-36")
    void tenThousandWatchesOnOneKeyReceiveEveryRevision() {
        int watchCount = 10_000;
        for (int i = 0; i < watchCount; i++) client.watch("k", 0);
        client.drain();
        long[] lastRevisionByWatch = new long[watchCount];
        Arrays.fill(lastRevisionByWatch, 1);
        for (int i = 0; i < 20; i++) fixture.put("k", "" + i);
        for (WatchMessage message : client.drain()) {
            WatchMessage.Events events = (WatchMessage.Events) message;
            for (WatchEvent event : WatchClient.events(events)) {
                assertEquals(++lastRevisionByWatch[(int) events.watchId()], event.revision());
            }
        }
        for (long lastRevision : lastRevisionByWatch) assertEquals(21, lastRevision);
    }

    /** Each watch is on a different key. */
    @Test
    @Tag("T28")
    @Tag("WA-36")
    void putReachesOnlyMatchingWatchAmongHundredThousand() {
        int watchCount = 100_000;
        for (int i = 0; i < watchCount; i++) client.watch("k" + i, 0);
        client.drain();
        for (int i = 0; i < watchCount; i += 997) {
            fixture.put("k" + i, "v");
            List<WatchMessage> messages = client.drain();
            assertEquals(1, messages.size());
            WatchMessage.Events events = (WatchMessage.Events) messages.getFirst();
            assertEquals(i, events.watchId());
            assertEquals(
                    fixture.state.revision(), WatchClient.events(events).getFirst().revision());
        }
    }

    @Test
    void consumerIsWokenOncePerDrain() {
        client.watch("a", 0);
        assertEquals(1, client.takeWakeupCount());
        client.drainAsText();
        for (int i = 0; i < 5; i++) fixture.put("a", "" + i);
        assertEquals(1, client.takeWakeupCount());
        client.drainAsText();
        fixture.put("b", "1");
        assertEquals(0, client.takeWakeupCount());
        fixture.put("a", "1");
        assertEquals(1, client.takeWakeupCount());
        client.drainAsText();
    }

    @Test
    void catchingUpConsumerReceivesAllEventsBeforeParking() {
        fixture.put("a", "1");
        client.watch("a", 1);
        assertEquals("created 0 @2", WatchClient.format(client.stream.next()));
        fixture.put("a", "2");
        assertEquals("0 @3: new a=1 2, put a=2 3", client.drainAsText());
        client.takeWakeupCount();
        fixture.put("a", "3");
        assertEquals(1, client.takeWakeupCount());
        client.drainAsText();
    }

    @Test
    void closedStreamIsSilentAndClosedHubSendsClosed() {
        WatchClient closedClient = new WatchClient(fixture.state);
        closedClient.watch("a", 0);
        closedClient.close();
        assertEquals(WatchStream.ALL_WATCHES, closedClient.watch("a", 0));
        fixture.put("a", "1");
        assertNull(closedClient.stream.next());
        client.watch("a", 0);
        client.drainAsText();
        fixture.state.watches().close();
        assertEquals("closed", client.drainAsText());
        assertEquals("closed", new WatchClient(fixture.state).drainAsText());
        assertEquals(0, fixture.state.watches().openStreamCount());
    }

    @Test
    void metricsCountStreamsWatchersAndEvents() {
        WatchHub hub = fixture.state.watches().hub;
        fixture.put("a", "1");
        client.watch("a", 1);
        client.watch("a", "c", 0);
        assertEquals(
                List.of(1, 2, 1),
                List.of(hub.openStreamCount(), hub.watcherCount(), hub.slowWatcherCount()));
        fixture.put("b", "1");
        assertEquals(1, hub.pendingEventCount());
        client.drainAsText();
        assertEquals(
                List.of(0L, 2L, 0L),
                List.of(
                        hub.pendingEventCount(),
                        hub.deliveredEventCount(),
                        (long) hub.slowWatcherCount()));
    }

    @Test
    void catchUpIncludesUncommittedRevisions() {
        List<String> expected = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            fixture.put("a", "" + i);
            expected.add((i == 0 ? "new" : "put") + " a=" + i + " " + (i + 2));
            if (i == 2) fixture.commit();
        }
        for (int start = 1; start <= 6; start++) {
            long id = client.watch("a", start);
            List<String> remainingEvents = expected.subList(Math.max(0, start - 2), 5);
            assertEquals(
                    "created " + id + " @6 | " + id + " @6: " + String.join(", ", remainingEvents),
                    client.drainAsText());
        }
    }
}
