package io.quorate.api.http.http2;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.api.Test;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/** Tests when a thread is inside a batch. Outside one, a flush runs immediately. */
final class SendBatchTest {
    private final AtomicInteger flushCount = new AtomicInteger();
    private final Runnable flush = flushCount::incrementAndGet;

    @Test
    void nestedBatchIsFlushedByOutermostBatch() {
        SendBatch.run(() -> {
            SendBatch.run(() -> SendBatch.flush(flush));
            SendBatch.flush(flush);
            assertEquals(0, flushCount.get());
        });
        assertEquals(1, flushCount.get());
    }

    @Test
    void batchIsFlushedAndEndsWhenActionThrows() {
        Runnable failingAction =
                () -> {
                    SendBatch.flush(flush);
                    throw new IllegalStateException("injected");
                };
        assertThrows(IllegalStateException.class, () -> SendBatch.run(failingAction));
        assertEquals(1, flushCount.get());

        SendBatch.flush(flush);
        assertEquals(2, flushCount.get());
    }

    @Test
    void batchEndsBeforeItsFinalFlush() {
        SendBatch.run(() -> SendBatch.flush(() -> SendBatch.flush(flush)));
        assertEquals(1, flushCount.get());
    }

    @Test
    void threadStartedInsideBatchDoesNotJoinIt() {
        SendBatch.run(() -> {
            CompletableFuture.runAsync(() -> SendBatch.flush(flush), Thread::startVirtualThread)
                    .join();
            assertEquals(1, flushCount.get());
        });
    }
}
