package io.quorate.engine.state.watch;

import static io.quorate.engine.state.Requests.bytes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.api.common.memory.MemoryPool;
import io.quorate.engine.state.Requests;
import io.quorate.engine.state.StateMachineFixture;
import io.quorate.engine.state.StateOptions;
import io.quorate.engine.state.StateWriter;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.schema.KeyValueCodec;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;

/** Tests that watches stay within the memory budget, and lose no events because of it. */
class WatchMemoryTest {
    private static final String VALUE = "v".repeat(10_000);

    /** The responses pool has 1 MB, of which watches may use half. */
    private final MemoryBudget budget = MemoryBudget.ofHeap(25_000_000);

    private final MemoryPool responses = budget.responses();
    private final StateMachineFixture fixture = new StateMachineFixture();
    private final Queue<Runnable> dispatcherTasks = new ArrayDeque<>();
    private final List<WatchClient> clients = new ArrayList<>();
    private final WatchHub hub;

    WatchMemoryTest() {
        fixture.state =
                StateWriter.open(
                        fixture.store, new StateOptions(0, 0).with(budget), dispatcherTasks::add);
        hub = fixture.state.watches().hub;
    }

    @AfterEach
    void everythingIsReleased() {
        clients.forEach(WatchClient::close);
        assertEquals(0, responses.usedBytes());
        assertEquals(0, budget.connections().usedBytes());
        assertEquals(0, fixture.state.kv().pins().count());
        assertEquals(0, hub.pendingEventCount());
        assertEquals(0, hub.slowWatcherCount());
        fixture.close();
    }

    @Test
    void stalledStreamsShareOneLimitAndCatchUp() {
        for (int i = 0; i < 20; i++) watchPrefix("k" + i + "/", 0, false);
        WatchClient fast = watchPrefix("k", 0, false);
        for (int i = 0; i < 400; i++) {
            put("k" + i % 20 + "/", VALUE);
            assertTrue(responses.usedBytes() <= responses.capacityBytes() / 2);
            assertInstanceOf(WatchMessage.Events.class, fast.stream.next());
        }
        for (int i = 0; i < 20; i++) {
            assertEquals(
                    LongStream.iterate(2 + i, r -> r + 20).limit(20).boxed().toList(),
                    revisions(clients.get(i)));
        }
    }

    @Test
    void sharedEventIsChargedOnce() {
        for (int i = 0; i < 100; i++) watchPrefix("k", 0, false);
        put("k", VALUE.repeat(10));
        assertTrue(responses.usedBytes() < 120_000);
        assertEquals(0, hub.slowWatcherCount());
    }

    @Test
    void cachedEventsAreChargedAndLimitedUntilTheyAreIdleOrInTheWay() {
        putKeys(100);
        for (int i = 0; i < 10; i++) watchPrefix("k10" + i, 1, false).drain();
        assertTrue(responses.usedBytes() > 100_000);
        assertTrue(responses.usedBytes() <= responses.capacityBytes() / 4);
        hub.evictPeriodically();
        assertTrue(responses.usedBytes() > 100_000);
        hub.evictPeriodically();
        assertEquals(0, responses.usedBytes());

        watchPrefix("k100", 1, false).drain();
        evictAll();
    }

    @Test
    void evictionDiscardsProgressThatCoversEvictedEvents() {
        WatchClient client = watchPrefix("k", 0, false);
        put("k", "1");
        assertTrue(client.stream.requestProgress());
        hub.evictPeriodically();
        assertEquals(0, hub.slowWatcherCount(), "nothing was waiting");
        evictAll();
        assertEquals(1, hub.slowWatcherCount());
        assertEquals("0 @2: new k=1 2", client.drainAsText());
    }

    @Test
    void largeRevisionIsOneMessageForManyInterleavedReaders() {
        int keyCount = 300;
        putKeys(keyCount);
        for (int i = 0; i < 20; i++) watchPrefix("k", 0, true);
        deleteKeys();
        List<EventCursor> cursors = clients.stream().map(WatchMemoryTest::nextCursor).toList();
        for (int i = 0; i < keyCount; i++) {
            for (EventCursor cursor : cursors) {
                assertEquals(i + VALUE, previousValue(cursor.peek()));
                cursor.advance();
                assertTrue(responses.usedBytes() <= responses.capacityBytes() / 2);
            }
        }
        for (EventCursor cursor : cursors) assertNull(cursor.peek());
    }

    @Test
    void measuringReadsNoPreviousValuesAfterTheFirstPage() {
        int keyCount = 300;
        putKeys(keyCount);
        WatchClient client = watchPrefix("k", 0, true);
        deleteKeys();
        EventCursor cursor = nextCursor(client);

        // Each pass starts further on, like the fragments of a response.
        for (int first = 0; first < keyCount; first += 100) {
            cursor.beginMeasuring();
            List<WatchEvent> measured = WatchClient.readRemaining(cursor);
            cursor.endMeasuring();

            assertEquals(keyCount - first, measured.size());
            assertTrue(measured.stream().filter(e -> e.previousKeyValue() != null).count() < 10);
            for (int i = 0; i < 100; i++, cursor.advance()) {
                assertEquals((first + i) + VALUE, previousValue(cursor.peek()));
                assertEquals(
                        cursor.peek().previousKeyValue().length,
                        measured.get(i).previousKeyValueBytes());
            }
        }
    }

    @Test
    void historyWithOversizedRevisionKeepsOnlyPositions() {
        String padding = "p".repeat(20_000);
        for (int i = 0; i < 200; i++) put("k" + (1000 + i) + padding, "");
        deleteKeys();
        WatchClient client = watchPrefix("k", fixture.state.revision(), false);
        EventCursor cursor = nextCursor(client);
        assertTrue(responses.usedBytes() < 200_000);
        for (int i = 0; i < 200; i++, cursor.advance()) {
            assertEquals("k" + (1000 + i) + padding, Requests.text(cursor.peek().key()));
        }
        assertNull(cursor.peek());
    }

    @Test
    void compactionWaitsForCursorUntilItsTimeIsUp() {
        putKeys(50);
        WatchClient client = watchPrefix("k", 0, true);
        deleteKeys();
        EventCursor cursor = nextCursor(client);
        fixture.compact(fixture.state.revision());
        fixture.commit();
        assertTrue(fixture.state.isCompactionBlocked());
        evictAll();
        assertEquals(0 + VALUE, previousValue(cursor.peek()));

        fixture.state.revokeBlockingPins(false);
        fixture.finishCompaction();
        evictAll();
        assertEquals(EtcdError.COMPACTED, assertThrows(EtcdException.class, cursor::peek).error());
    }

    @Test
    void watchEndsIfQueuedPositionsAreCompacted() {
        String padding = "p".repeat(20_000);
        for (int i = 0; i < 60; i++) put("k" + i + padding, "");
        deleteKeys();
        long revision = fixture.state.revision();
        WatchClient client = watchPrefix("k0", revision, false);
        client.watch("k", "l", revision);
        assertInstanceOf(WatchMessage.Created.class, client.stream.next());
        nextCursor(client).close();
        assertTrue(client.stream.requestProgress());
        put("other", "");
        fixture.compact(revision + 1);
        fixture.commit();
        fixture.finishCompaction();
        assertEquals("compacted 1 " + (revision + 1), client.drainAsText());
    }

    @Test
    void laggingDispatcherReadsTheStoreAndLeavesOtherWatchersSynced() {
        WatchClient client = watchPrefix("k", 0, false);
        WatchClient idle = watchPrefix("idle", 0, false);
        // Prevents inline dispatch.
        for (int i = 0; i < 200; i++) idle.watch("idle", 0);
        for (int i = 0; i < 600; i++) {
            fixture.put("k", VALUE);
            fixture.commit();
        }
        dispatch();
        assertEquals(0, hub.pendingEventCount());
        assertEquals(1, hub.slowWatcherCount());
        assertEquals(LongStream.rangeClosed(2, 601).boxed().toList(), revisions(client));
        put("k", "end");
        assertEquals("0 @602: put k=end 602", client.drainAsText());
    }

    @Test
    void watchesAreRejectedWhenTheirShareIsFull() {
        WatchClient client = watchPrefix("k", 0, false);
        // Counts twice, because such an array can occupy a whole G1 region.
        String key = "k".repeat(500_000);
        for (int i = 1; i <= 4; i++) {
            assertEquals(i, client.watch(key, 0));
            client.drain();
        }
        client.watch(key, 0);
        assertEquals("rejected @1 etcdserver: too many requests", client.drainAsText());
        assertEquals(1, budget.connections().rejectionCount());
        client.stream.cancel(1);
        assertEquals(5, client.watch(key, 0));
    }

    @Test
    void unreadResponseToCanceledWatchStillCounts() {
        WatchClient client = watchPrefix("k", 0, false);
        client.stream.cancel(client.watch("k".repeat(1_000_000), 0));
        assertTrue(client.stream.isBacklogged());
        client.drain();
        assertFalse(client.stream.isBacklogged());
    }

    private WatchClient watchPrefix(String prefix, long startRevision, boolean prevKv) {
        WatchClient client = new WatchClient(fixture.state);
        clients.add(client);
        client.stream.create(
                0,
                new WatchQuery(
                        bytes(prefix),
                        bytes(prefix + "~"),
                        startRevision,
                        false,
                        false,
                        prevKv,
                        false,
                        false));
        assertInstanceOf(WatchMessage.Created.class, client.stream.next());
        return client;
    }

    private void put(String key, String value) {
        fixture.put(key, value);
        dispatch();
        fixture.commit();
    }

    private void putKeys(int count) {
        for (int i = 0; i < count; i++) put("k" + (1000 + i), i + VALUE);
    }

    private void deleteKeys() {
        fixture.apply(Requests.delete("k", "l"));
        dispatch();
        fixture.commit();
    }

    private void dispatch() {
        while (!dispatcherTasks.isEmpty()) dispatcherTasks.remove().run();
    }

    /** Makes another response wait for the whole pool. */
    private void evictAll() {
        CompletableFuture<Void> reservation = responses.acquire(responses.capacityBytes());
        assertFalse(reservation.isDone());
        hub.evictPeriodically();
        assertTrue(reservation.isDone());
        responses.release(responses.capacityBytes());
    }

    private static EventCursor nextCursor(WatchClient client) {
        var message = assertInstanceOf(WatchMessage.Events.class, client.stream.next());
        return assertInstanceOf(PagedEvents.class, message.events());
    }

    private static String previousValue(WatchEvent event) {
        return Requests.text(KeyValueCodec.decode(event.previousKeyValue()).value());
    }

    private static List<Long> revisions(WatchClient client) {
        return client.drain().stream()
                .flatMap(message -> WatchClient.events(message).stream())
                .map(WatchEvent::revision)
                .toList();
    }
}
