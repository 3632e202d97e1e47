package io.quorate.api.http.http2;

import io.grpc.Deadline;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Detects dead peers. After an idle interval it sends a PING, and it closes the connection if no
 * data arrives within the timeout. A single timer is set for the earliest possible expiry and
 * rescheduled when it fires, so regular traffic adds no timer overhead. Thread-safe.
 */
public final class KeepAliveManager {
    /** The monitored connection. */
    public interface Connection {
        /** Returns the time of the most recent read. */
        long lastReadNanos();

        /** Returns false while keepalive pings are not needed; see {@link #resume}. */
        boolean shouldPing();

        void sendKeepAlivePing();

        /** Called if the peer sent nothing within the timeout after a PING. */
        void onKeepAliveTimeout();

        Future<?> schedule(Runnable task, long nanos);
    }

    /** A call on a connection that was idle gets this long to respond before a PING follows it. */
    private static final long RESUME_DELAY_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final AtomicBoolean dormant = new AtomicBoolean();
    private final Connection connection;
    private final Deadline.Ticker ticker;
    private final long intervalNanos;
    private final long timeoutNanos;

    /** Not a monitor, because waiting for the scheduler's lock would pin a carrier on Java 21. */
    private final Lock lock = new ReentrantLock();

    // Guarded by lock.
    private @Nullable Future<?> timer;
    private boolean stopped;

    public KeepAliveManager(
            Connection connection, Deadline.Ticker ticker, Duration interval, Duration timeout) {
        this.connection = connection;
        this.ticker = ticker;
        this.intervalNanos = interval.toNanos();
        this.timeoutNanos = timeout.toNanos();
    }

    public void start() {
        if (intervalNanos > 0) {
            schedule(this::checkIdle, intervalNanos);
        }
    }

    /** Signals that {@link Connection#shouldPing} may have become true. */
    public void resume() {
        if (dormant.get() && dormant.compareAndSet(true, false)) {
            schedule(this::checkIdle, RESUME_DELAY_NANOS);
        }
    }

    public void stop() {
        lock.lock();
        try {
            stopped = true;
            if (timer != null) {
                timer.cancel(false);
            }
        } finally {
            lock.unlock();
        }
    }

    private void schedule(Runnable task, long nanos) {
        lock.lock();
        try {
            if (!stopped) {
                timer = connection.schedule(task, nanos);
            }
        } finally {
            lock.unlock();
        }
    }

    private void checkIdle() {
        long idleNanos = ticker.nanoTime() - connection.lastReadNanos();
        if (idleNanos < intervalNanos) {
            schedule(this::checkIdle, intervalNanos - idleNanos);
            return;
        }
        if (!connection.shouldPing()) {
            dormant.set(true);
            if (connection.shouldPing()) resume();
            return;
        }
        long sentNanos = ticker.nanoTime();
        connection.sendKeepAlivePing();
        schedule(() -> checkPingResponse(sentNanos), Math.min(intervalNanos, timeoutNanos));
    }

    private void checkPingResponse(long sentNanos) {
        long remainingNanos = timeoutNanos - (ticker.nanoTime() - sentNanos);
        if (connection.lastReadNanos() - sentNanos >= 0) {
            checkIdle();
        } else if (remainingNanos > 0) {
            schedule(() -> checkPingResponse(sentNanos), Math.min(intervalNanos, remainingNanos));
        } else {
            connection.onKeepAliveTimeout();
        }
    }
}
