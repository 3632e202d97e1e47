package io.quorate.engine.service.host.rest;

import io.quorate.engine.service.host.call.Statuses;
import io.quorate.engine.service.host.memory.Charge;

import org.glassfish.jersey.server.ContainerRequest;
import org.glassfish.jersey.server.ContainerResponse;
import org.glassfish.jersey.server.spi.ContainerResponseWriter;
import org.jspecify.annotations.Nullable;

import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;

/** Collects Jersey's response within the memory budget. Used by one thread at a time. */
final class BufferedResponse extends OutputStream implements ContainerResponseWriter {
    private static final ScopedValue<BufferedResponse> CURRENT = ScopedValue.newInstance();

    /** The buffer has room to grow, and it is copied here and by Helidon. */
    private static final int COPIES = 4;

    private static final long MAX_DISCARDED_BYTES = 1L << 30;

    private final Charge charge;
    private final int maxBytes;
    private final ByteArrayOutputStream body = new ByteArrayOutputStream();
    private Map<String, List<String>> headers = Map.of();
    private int status = 500;
    private long writtenBytes;
    private @Nullable Throwable failure;

    BufferedResponse(Charge charge, int maxBytes) {
        this.charge = charge;
        this.maxBytes = maxBytes;
    }

    /** Returns the response that is being produced on this thread. */
    static BufferedResponse current() {
        return CURRENT.get();
    }

    /** Runs a request, and throws what the plugin has thrown and not mapped. */
    void produce(PluginApplication application, ContainerRequest request) {
        request.setWriter(this);
        ScopedValue.where(CURRENT, this).run(() -> application.jersey().handle(request));
        if (failure instanceof RuntimeException e) throw e;
        if (failure instanceof Error e) throw e;
        if (failure != null) throw new CompletionException(failure);
    }

    int status() {
        return status;
    }

    Map<String, List<String>> headers() {
        return headers;
    }

    byte[] body() {
        return body.toByteArray();
    }

    @Override
    public OutputStream writeResponseStatusAndHeaders(long length, ContainerResponse response) {
        status = response.getStatus();
        headers = new LinkedHashMap<>();
        response.getStringHeaders()
                .forEach((name, values) -> headers.put(name, List.copyOf(values)));
        if (headers.entrySet().stream().anyMatch(BufferedResponse::hasLineBreak)) {
            failure(new IllegalArgumentException("a response header contains a line break"));
        }
        if (response.isChunked()) {
            failure(new UnsupportedOperationException("streaming responses are not supported"));
        }
        return this;
    }

    /** A resource that echoes its input must not let a client add header fields. */
    private static boolean hasLineBreak(Map.Entry<String, List<String>> header) {
        // Only the low byte of a character may reach the client.
        return (header.getKey() + header.getValue())
                .chars()
                .anyMatch(c -> (byte) c == '\r' || (byte) c == '\n');
    }

    @Override
    public void write(int value) {
        write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) {
        writtenBytes += length;
        if (failure != null) {
            // Jersey logs an exception as an error, so it is reserved for a resource that does not
            // stop.
            if (writtenBytes > MAX_DISCARDED_BYTES) {
                throw new IllegalStateException("the response was discarded");
            }
        } else if (writtenBytes > maxBytes) {
            failure(Statuses.tooLarge("the response", writtenBytes, maxBytes).asRuntimeException());
        } else if (charge.growTo(COPIES * writtenBytes)) {
            body.write(bytes, offset, length);
        } else {
            failure(Statuses.OVERLOADED.asRuntimeException());
        }
    }

    @Override
    public void failure(Throwable error) {
        if (failure == null) failure = error;
    }

    @Override
    public boolean suspend(long time, TimeUnit unit, TimeoutHandler handler) {
        throw new UnsupportedOperationException("asynchronous responses are not supported");
    }

    @Override
    public void setSuspendTimeout(long time, TimeUnit unit) {
        throw new UnsupportedOperationException("asynchronous responses are not supported");
    }

    @Override
    public void commit() {
        // The response is sent when the plugin has returned.
    }

    @Override
    public boolean enableResponseBuffering() {
        return false;
    }
}
