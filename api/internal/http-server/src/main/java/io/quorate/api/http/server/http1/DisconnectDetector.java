package io.quorate.api.http.server.http1;

import io.quorate.api.common.MemberScope;
import io.quorate.api.http.HttpRequestListener;
import io.quorate.api.http.server.helidon.SocketInputBuffer;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;

/**
 * Cancels a request whose client disconnects while its handler blocks the connection thread, like
 * the background read of Go's HTTP server. Only the connection thread may call the methods.
 *
 * <p>The read starts once a handler has run for one to two intervals, so a fast request causes no
 * thread handoff. The connection stays open, because the client may have closed only its output. A
 * disconnect behind a pipelined request is not detected.
 */
final class DisconnectDetector {
    private static final long INTERVAL_NANOS = Duration.ofMillis(50).toNanos();

    private final SocketInputBuffer input;

    // Guarded by this.
    private @Nullable HttpRequestListener runningListener;
    private long requestCount;
    private boolean monitoring;

    /** The result of the background read, which owns the input until then. Guarded by this. */
    private @Nullable CompletableFuture<Boolean> read;

    DisconnectDetector(SocketInputBuffer input) {
        this.input = input;
    }

    /** Delivers the end of a request. Call {@link #awaitRead} before using the input again. */
    void endRequest(HttpRequestListener listener) {
        if (input.available() == 0) watch(listener);
        try {
            listener.onRequestEnd();
        } finally {
            synchronized (this) {
                runningListener = null;
            }
        }
    }

    private synchronized void watch(HttpRequestListener listener) {
        runningListener = listener;
        requestCount++;
        if (monitoring) return;
        monitoring = true;
        MemberScope.virtualThread().name("http-disconnect-detector").start(this::monitor);
    }

    /** Returns whether {@link #awaitRead} would wait for the client. */
    synchronized boolean isReading() {
        return read != null && !read.isDone();
    }

    /** Waits for the background read, if there is one. Returns false at the end of the stream. */
    boolean awaitRead() {
        CompletableFuture<Boolean> result;
        synchronized (this) {
            result = read;
            read = null;
        }
        return result == null || result.join();
    }

    private void monitor() {
        CompletableFuture<Boolean> result = awaitSlowHandler();
        if (result == null) return;
        boolean open = false;
        try {
            open = input.fill();
            HttpRequestListener listener;
            synchronized (this) {
                listener = runningListener;
            }
            if (!open && listener != null) listener.onCancel();
        } finally {
            result.complete(open);
        }
    }

    /** Takes over the input and returns the new {@link #read}, or null once no handler runs. */
    private @Nullable CompletableFuture<Boolean> awaitSlowHandler() {
        for (long seenCount = 0; ; LockSupport.parkNanos(INTERVAL_NANOS)) {
            synchronized (this) {
                if (requestCount == seenCount) {
                    monitoring = false;
                    if (runningListener == null) return null;
                    read = new CompletableFuture<>();
                    return read;
                }
                seenCount = requestCount;
            }
        }
    }
}
