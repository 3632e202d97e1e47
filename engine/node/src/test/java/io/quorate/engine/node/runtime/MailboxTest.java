package io.quorate.engine.node.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Semaphore;

class MailboxTest {
    private final Mailbox<Integer> mailbox = new Mailbox<>();
    private final Deque<Integer> drained = new ArrayDeque<>();
    private final Semaphore wakeups = new Semaphore(0);

    @BeforeEach
    void listen() {
        mailbox.setWakeup(wakeups::release);
    }

    @Test
    void drainReturnsAllMessagesInOrder() throws InterruptedException {
        assertFalse(mailbox.drainTo(drained));
        mailbox.post(1);
        mailbox.post(2);
        mailbox.post(3);
        awaitAndDrain();
        assertEquals(List.of(1, 2, 3), List.copyOf(drained));
        assertFalse(mailbox.drainTo(drained));
    }

    @Test
    void concurrentProducersLoseNoMessages() throws InterruptedException {
        int writers = 4;
        int perWriter = 50_000;
        for (int writer = 0; writer < writers; writer++) {
            int first = writer * perWriter;
            Thread.ofPlatform()
                    .start(() -> {
                        for (int i = 0; i < perWriter; i++) {
                            mailbox.post(first + i);
                        }
                    });
        }
        int[] next = new int[writers];
        for (int count = 0; count < writers * perWriter; ) {
            awaitAndDrain();
            for (Integer value = drained.poll(); value != null; value = drained.poll()) {
                assertEquals(next[value / perWriter]++, value % perWriter, "out of order");
                count++;
            }
        }
        assertFalse(mailbox.drainTo(drained));
    }

    private void awaitAndDrain() throws InterruptedException {
        wakeups.acquire();
        mailbox.drainTo(drained);
    }
}
