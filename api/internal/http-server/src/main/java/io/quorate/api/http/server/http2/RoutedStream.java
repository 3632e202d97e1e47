package io.quorate.api.http.server.http2;

import io.helidon.webserver.CloseConnectionException;
import io.helidon.webserver.ConnectionContext;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.HttpRequestListener;
import io.quorate.api.http.HttpResponseWriter;
import io.quorate.api.http.server.helidon.HelidonRouter;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Set;

/** Hands the body of an HTTP/2 request to the thread that runs its route. Thread-safe. */
public final class RoutedStream implements HttpRequestListener {
    private static final Set<String> METHODS_WITHOUT_BODY =
            Set.of("GET", "HEAD", "OPTIONS", "DELETE");

    private final HttpRequest request;
    private final HttpResponseWriter response;

    // Guarded by this.
    private @Nullable ByteBuffer unreadChunk;
    private boolean bodyEnded;
    private boolean closed;

    public RoutedStream(HttpRequest request, HttpResponseWriter response) {
        this.request = request;
        this.response = response;
    }

    /** Runs Helidon's routing on the calling thread until the response has ended. */
    public void serve(ConnectionContext connection) {
        String length = request.header("content-length");
        boolean hasBody =
                length.isEmpty()
                        ? !METHODS_WITHOUT_BODY.contains(request.method())
                        : !length.equals("0");
        try {
            HelidonRouter.route(connection, request, hasBody ? this::nextChunk : null, response);
        } finally {
            onCancel();
        }
    }

    private synchronized byte @Nullable [] nextChunk() {
        // A stream whose response has ended has no more events.
        while (unreadChunk == null && !bodyEnded && !closed && !response.isEnded()) awaitChange();
        ByteBuffer chunk = unreadChunk;
        if (closed || chunk == null && !bodyEnded) {
            throw new CloseConnectionException("the stream has ended");
        }
        unreadChunk = null;
        notifyAll();
        return chunk == null
                ? null
                : Arrays.copyOfRange(chunk.array(), chunk.position(), chunk.limit());
    }

    /** Blocks until the route has read the chunk. Until then, the stream is charged for it. */
    @Override
    public synchronized void onBody(byte[] bytes, int offset, int length) {
        if (closed) return;
        unreadChunk = ByteBuffer.wrap(bytes, offset, length);
        notifyAll();
        while (unreadChunk != null) awaitChange();
    }

    private void awaitChange() {
        try {
            wait();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            onCancel();
        }
    }

    @Override
    public synchronized void onRequestEnd() {
        bodyEnded = true;
        notifyAll();
    }

    @Override
    public void onWritable() {
        // Not needed, because the routing thread blocks in its write.
    }

    @Override
    public synchronized void onCancel() {
        closed = true;
        unreadChunk = null;
        notifyAll();
    }
}
