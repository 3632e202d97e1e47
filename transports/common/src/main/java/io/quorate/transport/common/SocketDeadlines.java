package io.quorate.transport.common;

import io.quorate.api.common.MemberScope;
import io.quorate.api.common.Watchdog;

import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Closes sockets when a whole operation takes too long, which a per-read timeout cannot detect.
 * Thread-safe.
 */
public final class SocketDeadlines implements AutoCloseable {
    private final ScheduledExecutorService timer =
            Executors.newSingleThreadScheduledExecutor(
                    MemberScope.daemonThread("peer-deadlines").factory());

    /** Creates an instance with a timer thread. */
    public SocketDeadlines() {
        Watchdog.current().watch("peer-deadlines", timer);
    }

    /** Closes {@code target} after a timeout, unless the returned handle is closed first. */
    public Handle closeAfter(Closeable target, Duration timeout) {
        try {
            Future<?> closeTask =
                    timer.schedule(
                            () -> closeQuietly(target), timeout.toNanos(), TimeUnit.NANOSECONDS);
            return () -> closeTask.cancel(false);
        } catch (RejectedExecutionException e) {
            // The transport is shutting down, so close the target now.
            closeQuietly(target);
            return () -> {};
        }
    }

    /**
     * Runs a task periodically, each time on a new virtual thread, until the returned handle is
     * closed. Runs that a pause of this process has missed are skipped.
     */
    public Handle scheduleAtFixedRate(Duration period, Runnable task) {
        long nanos = period.toNanos();
        Runnable asyncTask = () -> MemberScope.virtualThread().start(task);
        try {
            Future<?> periodicTask =
                    timer.scheduleWithFixedDelay(asyncTask, nanos, nanos, TimeUnit.NANOSECONDS);
            return () -> periodicTask.cancel(false);
        } catch (RejectedExecutionException e) {
            return () -> {};
        }
    }

    static void closeQuietly(Closeable target) {
        try {
            target.close();
        } catch (IOException e) {
            // The target is unusable either way; the thread that uses it fails on its next
            // operation.
        }
    }

    @Override
    public void close() {
        timer.shutdownNow();
    }

    /** Cancels a deadline or periodic task when closed. */
    public interface Handle extends AutoCloseable {
        @Override
        void close();
    }
}
