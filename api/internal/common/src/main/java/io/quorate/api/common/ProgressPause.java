package io.quorate.api.common;

import java.time.Duration;

/**
 * The time after a server has canceled a watch of its own accord, in which it must not send a
 * progress notification for the whole stream. Not thread-safe.
 *
 * <p>etcd's Go client closes the channel of a canceled watch at once, but removes the watch
 * asynchronously. If it broadcasts a notification in between, it panics with "send on closed
 * channel".
 */
public final class ProgressPause {
    public static final Duration DURATION = Duration.ofSeconds(1);

    private long endNanos = System.nanoTime();

    /** Starts or extends the pause. */
    public void start() {
        endNanos = System.nanoTime() + DURATION.toNanos();
    }

    public boolean isActive() {
        return System.nanoTime() - endNanos < 0;
    }
}
