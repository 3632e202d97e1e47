package io.quorate.api.http.server.http1;

import io.helidon.http.Headers;
import io.helidon.http.HttpPrologue;
import io.helidon.webserver.ConnectionContext;
import io.helidon.webserver.http1.Http1ConnectionListener;
import io.quorate.api.common.MemberScope;
import io.quorate.api.common.Watchdog;

import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Disconnects clients that start a request but do not finish its headers in time, like {@code
 * ReadHeaderTimeout} in Go's HTTP server. Helidon handles connections that are idle between
 * requests. Thread-safe.
 */
public final class ReadHeaderTimeout implements Http1ConnectionListener, AutoCloseable {
    private final Duration timeout;
    private final Map<String, Future<?>> pendingTimeouts = new ConcurrentHashMap<>();
    private final ScheduledThreadPoolExecutor timer =
            new ScheduledThreadPoolExecutor(
                    1, MemberScope.daemonThread("http-head-timeout").factory());

    /**
     * Creates a timeout.
     *
     * @param timeout the maximum time from the request line to the end of the headers
     */
    public ReadHeaderTimeout(Duration timeout) {
        this.timeout = timeout;
        timer.setRemoveOnCancelPolicy(true);
        Watchdog.current().watch("http-head-timeout", timer);
    }

    /** Starts the timeout when a request head begins. */
    void start(ConnectionContext connection) {
        Future<?> timeoutTask =
                timer.schedule(
                        () -> disconnect(connection), timeout.toNanos(), TimeUnit.NANOSECONDS);
        pendingTimeouts.put(connection.childSocketId(), timeoutTask);
    }

    /** Cancels the timeout when the request head is complete. */
    void cancel(ConnectionContext connection) {
        Future<?> timeoutTask = pendingTimeouts.remove(connection.childSocketId());
        if (timeoutTask != null) timeoutTask.cancel(false);
    }

    @Override
    public void prologue(ConnectionContext connection, HttpPrologue prologue) {
        start(connection);
    }

    @Override
    public void headers(ConnectionContext connection, Headers headers) {
        cancel(connection);
    }

    private void disconnect(ConnectionContext connection) {
        if (pendingTimeouts.remove(connection.childSocketId()) == null) return;
        try {
            connection.serverSocket().close();
        } catch (UncheckedIOException e) {
            // Already closed.
        }
    }

    @Override
    public void close() {
        timer.shutdownNow();
    }
}
