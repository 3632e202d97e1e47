package io.quorate.api.common;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.testing.Wait;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.stream.Stream;

@Timeout(60)
final class PlatformThreadPoolTest {
    private final PlatformThreadPool pool = new PlatformThreadPool("test", 1);

    @Test
    void callerGetsTheExceptionOfItsTask() {
        var failure = new IOException();
        PlatformThreadPool.Task<String, IOException> task =
                () -> {
                    throw failure;
                };
        assertSame(failure, assertThrows(IOException.class, () -> pool.call(task)));
    }

    @Test
    void interruptedCallerGetsItsResultAndStaysInterrupted() {
        Thread.currentThread().interrupt();
        String threadName = pool.call(() -> Thread.currentThread().getName());
        assertTrue(Thread.interrupted());
        assertEquals("test-0", threadName);
    }

    @Test
    void oldestOperationGoesFirst() {
        List<Executor> operations = Stream.generate(pool::newOperation).limit(4).toList();
        var started = new CompletableFuture<Boolean>();
        var release = new CompletableFuture<Boolean>();
        Runnable blockingStep =
                () -> {
                    started.complete(true);
                    release.join();
                };
        List<Integer> order = new CopyOnWriteArrayList<>();
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            threads.execute(() -> operations.getFirst().execute(blockingStep));
            started.join();
            for (int id : List.of(3, 1, 2)) {
                int backlog = pool.backlog();
                threads.execute(() -> operations.get(id).execute(() -> order.add(id)));
                Wait.until(() -> pool.backlog() != backlog);
            }
            release.complete(true);
        }
        assertEquals(List.of(1, 2, 3), order);
    }
}
