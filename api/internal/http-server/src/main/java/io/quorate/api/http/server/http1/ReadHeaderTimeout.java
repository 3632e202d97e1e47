package io.quorate.api.http.server.http1;

import io.helidon.http.Headers;
import io.helidon.http.HttpPrologue;
import io.helidon.webserver.ConnectionContext;
import io.helidon.webserver.http1.Http1ConnectionListener;

import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Hangs up on clients that begin a request and do not come to the end of its head (HT-23). The web
 * server itself looks after connections that are between two requests.
 *
 * <p>Any thread.
 */
public final class ReadHeaderTimeout implements Http1ConnectionListener, AutoCloseable {
    private final Duration timeout;
    private final Map<String, Future<?>> pendingTimeouts = new ConcurrentHashMap<>();
    private final ScheduledThreadPoolExecutor timer =
            new ScheduledThreadPoolExecutor(
                    1, Thread.ofPlatform().daemon().name("http-head-timeout").factory());

    /**
     * @param timeout from the first line of a request to the end of its head
     */
    public ReadHeaderTimeout(Duration timeout) {
        this.timeout = timeout;
        timer.setRemoveOnCancelPolicy(true);
    }

    /** A head has begun on the connection. */
    void start(ConnectionContext connection) {
        Future<?> timeoutTask =
                timer.schedule(
                        () -> disconnect(connection), timeout.toNanos(), TimeUnit.NANOSECONDS);
        pendingTimeouts.put(connection.childSocketId(), timeoutTask);
    }

    /** It is complete. */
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
            // It has gone by itself.
        }
    }

    @Override
    public void close() {
        timer.shutdownNow();
    }
}
