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
    private final Deque<Integer> drainedMessages = new ArrayDeque<>();
    private final Semaphore wakeups = new Semaphore(0);

    @BeforeEach
    void registerWakeup() {
        mailbox.setWakeup(wakeups::release);
    }

    @Test
    void drainReturnsAllMessagesInOrder() throws InterruptedException {
        assertFalse(mailbox.drainTo(drainedMessages));
        mailbox.post(1);
        mailbox.post(2);
        mailbox.post(3);
        awaitAndDrain();
        assertEquals(List.of(1, 2, 3), List.copyOf(drainedMessages));
        assertFalse(mailbox.drainTo(drainedMessages));
    }

    @Test
    void concurrentProducersLoseNoMessages() throws InterruptedException {
        int writerCount = 4;
        int messagesPerWriter = 50_000;
        for (int writer = 0; writer < writerCount; writer++) {
            int firstValue = writer * messagesPerWriter;
            Thread.ofPlatform()
                    .start(() -> {
                        for (int i = 0; i < messagesPerWriter; i++) {
                            mailbox.post(firstValue + i);
                        }
                    });
        }
        int[] nextSequenceByWriter = new int[writerCount];
        for (int count = 0; count < writerCount * messagesPerWriter; ) {
            awaitAndDrain();
            for (Integer value = drainedMessages.poll();
                    value != null;
                    value = drainedMessages.poll()) {
                assertEquals(
                        nextSequenceByWriter[value / messagesPerWriter]++,
                        value % messagesPerWriter,
                        "out of order");
                count++;
            }
        }
        assertFalse(mailbox.drainTo(drainedMessages));
    }

    private void awaitAndDrain() throws InterruptedException {
        wakeups.acquire();
        mailbox.drainTo(drainedMessages);
    }
}
