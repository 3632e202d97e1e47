package io.quorate.api.client.rpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Status;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.util.concurrent.Executors;

@Timeout(60)
final class LaneTest {
    private final Lane lane = new Lane(null, 1, Executors.newSingleThreadExecutor());

    @AfterEach
    void close() {
        lane.shutDownTasks();
    }

    @Test
    void permitGoesToTheOldestCallThatStillWaits() {
        assertTrue(lane.acquirePermit().isDone());
        var cancelled = lane.acquirePermit();
        var second = lane.acquirePermit();
        var third = lane.acquirePermit();
        cancelled.cancel(false);

        lane.releasePermit();

        second.join();
        assertFalse(third.isDone());
    }

    @Test
    void callBeyondTheLimitIsRefusedUntilOneStopsWaiting() {
        lane.acquirePermit().join();
        var first = lane.acquirePermit();
        for (int i = 1; i < Lane.MAX_WAITING_CALLS; i++) assertFalse(lane.acquirePermit().isDone());

        Status refusal = Status.fromThrowable(lane.acquirePermit().exceptionNow());

        assertEquals(Status.Code.RESOURCE_EXHAUSTED, refusal.getCode());
        first.cancel(false);
        assertFalse(lane.acquirePermit().isDone());
    }
}
