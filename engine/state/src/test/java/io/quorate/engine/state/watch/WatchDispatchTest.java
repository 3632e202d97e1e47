package io.quorate.engine.state.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.engine.state.FakeStateStore;
import io.quorate.engine.state.Requests;
import io.quorate.engine.state.StateOptions;
import io.quorate.engine.state.StateWriter;
import io.quorate.spi.storage.LogPosition;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import java.util.ArrayDeque;
import java.util.Queue;

/** Tests which thread dispatches watch events. Dispatcher tasks run only when a test runs them. */
class WatchDispatchTest {
    private final Queue<Runnable> dispatcherTasks = new ArrayDeque<>();
    private final StateWriter state =
            StateWriter.open(new FakeStateStore(), StateOptions.DEFAULT, dispatcherTasks::add);

    @AfterEach
    void close() {
        state.close();
    }

    private WatchClient openIdleStream(int watchCount) {
        WatchClient client = new WatchClient(state);
        for (int i = 0; i < watchCount; i++) client.watch("a", 0);
        client.drain();
        client.takeWakeupCount();
        return client;
    }

    private void put(String value) {
        state.apply(Requests.put("a", value), new LogPosition(state.applied().index() + 1, 1));
    }

    @Test
    void applyThreadDispatchesInlineToSingleStream() {
        WatchClient singleWatchClient = openIdleStream(1);
        put("1");
        assertEquals(0, dispatcherTasks.size());
        assertEquals(1, singleWatchClient.takeWakeupCount());
        assertEquals("0 @2: new a=1 2", singleWatchClient.drainAsText());
    }

    @Test
    void dispatcherWakesMultipleStreams() {
        WatchClient firstClient = openIdleStream(1);
        WatchClient secondClient = openIdleStream(1);
        put("1");
        assertEquals(0, firstClient.takeWakeupCount() + secondClient.takeWakeupCount());

        dispatcherTasks.remove().run();
        assertEquals(1, firstClient.takeWakeupCount());
        assertEquals(1, secondClient.takeWakeupCount());
    }

    @Test
    void inlineDispatchDoesNotOvertakeDispatcher() {
        WatchClient singleWatchClient = openIdleStream(1);
        WatchClient manyWatchesClient = openIdleStream(1_000);
        put("1");
        manyWatchesClient.close();
        put("2");
        assertEquals("", singleWatchClient.drainAsText());

        dispatcherTasks.remove().run();
        put("3");
        assertEquals(
                "0 @2: new a=1 2 | 0 @3: put a=2 3 | 0 @4: put a=3 4",
                singleWatchClient.drainAsText());
        assertEquals(0, dispatcherTasks.size());
    }
}
