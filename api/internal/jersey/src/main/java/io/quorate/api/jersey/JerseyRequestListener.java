package io.quorate.api.jersey;

import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.HttpRequestListener;
import io.quorate.api.http.HttpResponseWriter;

import java.io.ByteArrayOutputStream;
import java.util.function.Supplier;

/** One request: it is answered in the thread that brings it, once it is complete. */
final class JerseyRequestListener implements HttpRequestListener {
    private final Supplier<JerseyApplication> application;
    private final HttpRequest request;
    private final HttpResponseWriter response;
    private final int maxBodyBytes;

    /** Null once it is complete: a connection keeps its last call, maybe for days. */
    private ByteArrayOutputStream body = new ByteArrayOutputStream(0);

    /** Guarded by this: writes a late body. */
    private Thread streamingThread;

    private boolean cancelled;

    JerseyRequestListener(
            Supplier<JerseyApplication> application,
            HttpRequest request,
            HttpResponseWriter response,
            int maxBodyBytes) {
        this.application = application;
        this.request = request;
        this.response = response;
        this.maxBodyBytes = maxBodyBytes;
    }

    @Override
    public void onBody(byte[] bytes, int offset, int length) {
        body.write(bytes, offset, Math.min(length, maxBodyBytes + 1 - body.size()));
    }

    @Override
    public void onRequestEnd() {
        RawRequest rawRequest = new RawRequest(request, body.toByteArray());
        body = null;
        application.get().handle(rawRequest, response).ifPresent(this::startStreaming);
    }

    private synchronized void startStreaming(StreamingBody streamingBody) {
        response.flushHead();
        streamingThread =
                Thread.ofVirtual().name("late-body").unstarted(() -> write(streamingBody));
        if (cancelled) {
            streamingThread.interrupt();
        }
        streamingThread.start();
    }

    private void write(StreamingBody streamingBody) {
        try (streamingBody) {
            streamingBody.write(response::write);
        } catch (InterruptedException e) {
            // Nobody waits for the rest.
        } finally {
            response.end();
        }
    }

    @Override
    public void onWritable() {
        // Whoever writes is held up by the connection.
    }

    @Override
    public synchronized void onCancel() {
        cancelled = true;
        if (streamingThread != null) {
            streamingThread.interrupt();
        }
    }
}
