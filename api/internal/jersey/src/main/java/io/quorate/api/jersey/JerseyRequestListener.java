package io.quorate.api.jersey;

import static java.util.Objects.requireNonNull;

import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.HttpRequestListener;
import io.quorate.api.http.HttpResponseWriter;

import org.jspecify.annotations.Nullable;

import java.io.ByteArrayOutputStream;
import java.util.function.Supplier;

/** Buffers one request and processes it on the thread that delivers its end. */
final class JerseyRequestListener implements HttpRequestListener {
    private final Supplier<JerseyApplication> applicationSupplier;
    private final HttpRequest request;
    private final HttpResponseWriter response;
    private final int maxBodyBytes;

    /**
     * Set to null once the request is complete, because a connection may retain its last listener
     * for days.
     */
    private @Nullable ByteArrayOutputStream body = new ByteArrayOutputStream(0);

    /** The thread that writes a streaming body. Guarded by this. */
    private @Nullable Thread streamingThread;

    private boolean cancelled;

    JerseyRequestListener(
            Supplier<JerseyApplication> applicationSupplier,
            HttpRequest request,
            HttpResponseWriter response,
            int maxBodyBytes) {
        this.applicationSupplier = applicationSupplier;
        this.request = request;
        this.response = response;
        this.maxBodyBytes = maxBodyBytes;
    }

    @Override
    public void onBody(byte[] bytes, int offset, int length) {
        ByteArrayOutputStream buffer = requireNonNull(body);
        buffer.write(bytes, offset, Math.min(length, maxBodyBytes + 1 - buffer.size()));
    }

    @Override
    public void onRequestEnd() {
        RawRequest rawRequest = new RawRequest(request, requireNonNull(body).toByteArray());
        body = null;
        applicationSupplier.get().handle(rawRequest, response).ifPresent(this::startStreaming);
    }

    private synchronized void startStreaming(StreamingBody streamingBody) {
        response.flushHead();
        streamingThread =
                Thread.ofVirtual()
                        .name("streaming-body")
                        .unstarted(() -> writeStreamingBody(streamingBody));
        if (cancelled) {
            streamingThread.interrupt();
        }
        streamingThread.start();
    }

    private void writeStreamingBody(StreamingBody streamingBody) {
        try (streamingBody) {
            streamingBody.write(response::write);
        } catch (InterruptedException e) {
            // The client has disconnected.
        } finally {
            response.end();
        }
    }

    @Override
    public void onWritable() {
        // Not needed, because a slow client blocks the writing thread.
    }

    @Override
    public synchronized void onCancel() {
        cancelled = true;
        if (streamingThread != null) {
            streamingThread.interrupt();
        }
    }
}
