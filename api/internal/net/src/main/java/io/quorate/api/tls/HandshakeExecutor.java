package io.quorate.api.tls;

import java.util.Comparator;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.PriorityBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Runs the public-key operations of a listener's TLS handshakes on platform threads. Thread-safe.
 *
 * <p>They take milliseconds, and virtual threads are not preempted. On the carriers, a reconnect
 * storm would delay each step of every request, including lease renewals, by its whole backlog.
 *
 * <p>The oldest connection goes first. A handshake has several steps, so in FIFO order a large
 * backlog would let all of them time out. The queue holds at most one step per connection, and the
 * listener limits its connections. Idle threads exit, so the executor needs no shutdown.
 */
final class HandshakeExecutor {
    private final AtomicLong nextConnectionId = new AtomicLong();
    private final ThreadPoolExecutor threads;

    HandshakeExecutor(int threadCount) {
        threads =
                new ThreadPoolExecutor(
                        threadCount,
                        threadCount,
                        1,
                        TimeUnit.SECONDS,
                        new PriorityBlockingQueue<>(
                                threadCount,
                                Comparator.comparingLong(step -> ((Step) step).connectionId())),
                        Thread.ofPlatform().daemon().name("tls-handshake-", 0).factory());
        threads.allowCoreThreadTimeOut(true);
    }

    /**
     * Returns the executor for the steps of a new connection. It waits for each step, even if it is
     * interrupted, and keeps the interrupt status.
     */
    Executor newConnection() {
        long id = nextConnectionId.getAndIncrement();
        Executor queue = work -> threads.execute(new Step(id, work));
        return work -> CompletableFuture.runAsync(work, queue).join();
    }

    /** Returns the number of steps that are waiting for a thread. */
    int backlog() {
        return threads.getQueue().size();
    }

    private record Step(long connectionId, Runnable work) implements Runnable {
        @Override
        public void run() {
            work.run();
        }
    }
}
