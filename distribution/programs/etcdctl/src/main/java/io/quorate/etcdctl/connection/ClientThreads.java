package io.quorate.etcdctl.connection;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;

/**
 * Creates and tracks the client's threads so that the process can exit quickly.
 *
 * <p>On exit, the JVM waits about 300 ms for threads in native code, three times as long as a
 * typical command takes. The clients therefore use platform threads, which end when the client is
 * closed, rather than virtual threads, whose I/O poller threads never end.
 */
public final class ClientThreads {
    /** Bounds the wait for a client that is closing its connection to an unresponsive server. */
    private static final long JOIN_TIMEOUT_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private static final Queue<Thread> THREADS = new ConcurrentLinkedQueue<>();
    private static final ThreadFactory FACTORY =
            Thread.ofPlatform().daemon().name("etcdctl-", 0).factory();

    private ClientThreads() {}

    /** Creates a tracked daemon thread; usable as a {@link ThreadFactory}. */
    static Thread create(Runnable task) {
        THREADS.removeIf(thread -> thread.getState() == Thread.State.TERMINATED);
        Thread thread = FACTORY.newThread(task);
        THREADS.add(thread);
        return thread;
    }

    /** Waits briefly for the threads to end. Call it after all clients are closed. */
    public static void awaitTermination() {
        long deadline = System.nanoTime() + JOIN_TIMEOUT_NANOS;
        try {
            for (Thread thread : THREADS) {
                long remainingMillis = TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime());
                if (remainingMillis <= 0) return;
                if (thread.getState() != Thread.State.NEW) thread.join(remainingMillis);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
