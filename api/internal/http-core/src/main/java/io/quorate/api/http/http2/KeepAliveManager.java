package io.quorate.api.http.http2;

import io.grpc.Deadline;

import java.time.Duration;
import java.util.concurrent.Future;

/**
 * Finds peers that are gone without a word (GS-07 on the server): after a quiet interval it sends a
 * PING, and closes when not a byte has come within the timeout. One timer, set for the earliest
 * moment it could matter and set again when it fires, so that traffic costs nothing here.
 */
public final class KeepAliveManager {
    /** What is kept alive. */
    public interface Connection {
        /** When the last byte came. */
        long lastReadNanos();

        /** False while it does not matter whether the peer lives. */
        boolean shouldPing();

        void sendKeepAlivePing();

        /** The peer did not answer. */
        void onKeepAliveTimeout();

        Future<?> schedule(Runnable task, long nanos);
    }

    private final Connection connection;
    private final Deadline.Ticker ticker;
    private final long intervalNanos;
    private final long timeoutNanos;
    private Future<?> timer;
    private boolean stopped;

    public KeepAliveManager(
            Connection connection,
            Deadline.Ticker ticker,
            Duration intervalNanos,
            Duration timeoutNanos) {
        this.connection = connection;
        this.ticker = ticker;
        this.intervalNanos = intervalNanos.toNanos();
        this.timeoutNanos = timeoutNanos.toNanos();
    }

    public synchronized void start() {
        if (intervalNanos > 0) {
            schedule(this::checkIdle, intervalNanos);
        }
    }

    public synchronized void stop() {
        stopped = true;
        if (timer != null) {
            timer.cancel(false);
        }
    }

    private synchronized void schedule(Runnable task, long nanos) {
        if (!stopped) {
            timer = connection.schedule(task, nanos);
        }
    }

    private void checkIdle() {
        long idleNanos = ticker.nanoTime() - connection.lastReadNanos();
        if (idleNanos < intervalNanos) {
            schedule(this::checkIdle, intervalNanos - idleNanos);
            return;
        }
        if (!connection.shouldPing()) {
            schedule(this::checkIdle, intervalNanos);
            return;
        }
        connection.sendKeepAlivePing();
        long sentNanos = ticker.nanoTime();
        schedule(() -> checkPingResponse(sentNanos), timeoutNanos);
    }

    private void checkPingResponse(long sentNanos) {
        if (connection.lastReadNanos() - sentNanos >= 0) {
            schedule(this::checkIdle, intervalNanos);
        } else {
            connection.onKeepAliveTimeout();
        }
    }
}
