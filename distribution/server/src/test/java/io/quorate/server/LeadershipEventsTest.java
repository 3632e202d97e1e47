package io.quorate.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;

class LeadershipEventsTest {
    @Test
    void blockedAndFailingListenerGetsLatestChangesOnceInOrder() throws InterruptedException {
        var received = new LinkedBlockingQueue<Long>();
        var resumed = new CompletableFuture<Void>();
        try (var events =
                new LeadershipEvents(
                        List.of(
                                leadership -> {
                                    resumed.join();
                                    if (leadership.isLeader()) {
                                        throw new AssertionError("thrown by the test");
                                    }
                                },
                                leadership -> received.add(leadership.leaderId())))) {
            for (long leader = 1; leader <= 1000; leader++) {
                events.publish(new Leadership(1, leader));
                events.publish(new Leadership(1, leader));
            }
            assertEquals(1000, events.latest().leaderId());
        }
        resumed.complete(null);

        assertEquals(1, received.take());
        for (long leader = 1001 - LeadershipEvents.MAX_PENDING; leader <= 1000; leader++) {
            assertEquals(leader, received.take());
        }
    }
}
