package io.quorate.api.jersey;

import io.quorate.api.common.MemberScope;
import io.quorate.api.http.BufferedBody;
import io.quorate.api.http.HeaderFields;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.HttpRequestListener;
import io.quorate.api.http.HttpResponseWriter;
import io.quorate.api.http.ResponseHead;

import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;
import java.util.function.Supplier;

/** Buffers one request and processes it on the thread that delivers its end. */
final class JerseyRequestListener implements HttpRequestListener {
    private static final ResponseHead OVERLOADED =
            new ResponseHead(429, HeaderFields.of("Content-Type", "application/json"));
    private static final byte[] OVERLOADED_BODY =
            "{\"message\":\"etcdserver: too many requests\"}".getBytes(StandardCharsets.US_ASCII);

    private final Supplier<JerseyApplication> applicationSupplier;
    private final HttpRequest request;
    private final HttpResponseWriter response;
    private final BufferedBody body;

    /** The thread that writes a streaming body. Guarded by this. */
    private @Nullable Thread streamingThread;

    private volatile boolean cancelled;

    JerseyRequestListener(
            Supplier<JerseyApplication> applicationSupplier,
            HttpRequest request,
            HttpResponseWriter response,
            BufferedBody.Limit bodyLimit) {
        this.applicationSupplier = applicationSupplier;
        this.request = request;
        this.response = response;
        this.body = new BufferedBody(request, response, bodyLimit);
    }

    @Override
    public void onBody(byte[] bytes, int offset, int length) {
        body.add(bytes, offset, length);
    }

    @Override
    public void onRequestEnd() {
        if (body.isOverloaded()) {
            response.send(OVERLOADED, OVERLOADED_BODY);
            return;
        }
        RawRequest rawRequest =
                new RawRequest(request, body.take(), body.receivedBytes(), () -> cancelled);
        applicationSupplier.get().handle(rawRequest, response).ifPresent(this::startStreaming);
    }

    private void startStreaming(StreamingBody streamingBody) {
        response.reserveRequestBytes(0);
        response.flushHead();
        startThread(streamingBody);
    }

    private synchronized void startThread(StreamingBody streamingBody) {
        streamingThread =
                MemberScope.virtualThread()
                        .name("streaming-body")
                        .unstarted(
                                response.keepRequestMemory(
                                        () -> streamingBody.writeAndEnd(response)));
        if (cancelled) {
            streamingThread.interrupt();
        }
        streamingThread.start();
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
