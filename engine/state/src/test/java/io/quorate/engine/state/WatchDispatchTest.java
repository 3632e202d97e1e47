package io.quorate.engine.state;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.spi.storage.Applied;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import java.util.ArrayDeque;
import java.util.Queue;

/** Which thread hands events to watches. The dispatcher runs only when a test lets it. */
class WatchDispatchTest {
    private final Queue<Runnable> dispatcher = new ArrayDeque<>();
    private final StateMachine state =
            StateMachine.open(new FakeStateStore(), StateOptions.DEFAULT, dispatcher::add);

    @AfterEach
    void close() {
        state.close();
    }

    private Watching waitingStream(int watches) {
        Watching watching = new Watching(state);
        for (int i = 0; i < watches; i++) watching.watch("a", 0);
        watching.all();
        watching.woken();
        return watching;
    }

    private void put(String value) {
        state.apply(Requests.put("a", value), new Applied(state.applied().index() + 1, 1));
    }

    @Test
    void theApplyThreadServesALoneStream() {
        Watching lone = waitingStream(1);
        put("1");
        assertEquals(0, dispatcher.size());
        assertEquals(1, lone.woken());
        assertEquals("0 @2: new a=1 2", lone.read());
    }

    @Test
    void theDispatcherWakesSeveralStreams() {
        Watching first = waitingStream(1);
        Watching second = waitingStream(1);
        put("1");
        assertEquals(0, first.woken() + second.woken());

        dispatcher.remove().run();
        assertEquals(1, first.woken());
        assertEquals(1, second.woken());
    }

    @Test
    void theApplyThreadDoesNotOvertakeTheDispatcher() {
        Watching lone = waitingStream(1);
        Watching crowd = waitingStream(1_000);
        put("1");
        crowd.close();
        put("2");
        assertEquals("", lone.read());

        dispatcher.remove().run();
        put("3");
        assertEquals("0 @2: new a=1 2 | 0 @3: put a=2 3 | 0 @4: put a=3 4", lone.read());
        assertEquals(0, dispatcher.size());
    }
}
