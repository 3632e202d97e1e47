package io.quorate.transport.common;

import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** Cuts sockets that take too long, where a time-out of each single read would not. */
public final class SocketDeadlines implements AutoCloseable {
    private final ScheduledExecutorService timer =
            Executors.newSingleThreadScheduledExecutor(
                    Thread.ofPlatform().daemon().name("peer-deadlines").factory());

    /** Its one thread starts with the first deadline. */
    public SocketDeadlines() {}

    /** Closes {@code target} after so long, unless the handle is closed before. */
    public Handle closeAfter(Closeable target, Duration timeout) {
        try {
            Future<?> scheduled =
                    timer.schedule(
                            () -> closeQuietly(target), timeout.toNanos(), TimeUnit.NANOSECONDS);
            return () -> scheduled.cancel(false);
        } catch (RejectedExecutionException e) {
            // The transport closes, and so does everything that belongs to it.
            closeQuietly(target);
            return () -> {};
        }
    }

    /** Runs {@code task} once per period, each time on a new thread, until the handle closes. */
    public Handle repeat(Duration period, Runnable task) {
        long nanos = period.toNanos();
        Runnable asyncTask = () -> Thread.ofVirtual().start(task);
        try {
            Future<?> running =
                    timer.scheduleAtFixedRate(asyncTask, nanos, nanos, TimeUnit.NANOSECONDS);
            return () -> running.cancel(false);
        } catch (RejectedExecutionException e) {
            return () -> {};
        }
    }

    private static void closeQuietly(Closeable target) {
        try {
            target.close();
        } catch (IOException e) {
            // The thread that used it finds out by itself.
        }
    }

    @Override
    public void close() {
        timer.shutdownNow();
    }

    /** A deadline that can be called off. */
    public interface Handle extends AutoCloseable {
        @Override
        void close();
    }
}
