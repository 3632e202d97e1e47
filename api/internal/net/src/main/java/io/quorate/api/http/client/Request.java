package io.quorate.api.http.client;

import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * An HTTP request with its timeouts and response size limit. Immutable, provided that the body is
 * not modified.
 *
 * @param method the method, such as {@code GET}; every method may have a body
 * @param target the percent-encoded path and query, with a leading slash (RFC 9112, section 3.2.1)
 * @param headers the headers other than {@code Host} and {@code Content-Length}, which the client
 *     adds
 * @param body the body; empty for none
 * @param idempotent whether the request is safe to send twice (RFC 9110, section 9.2.2)
 * @param readTimeout the timeout of each socket read; zero for none
 * @param headerTimeout the timeout for receiving the response headers, including the wait for a
 *     connection
 * @param timeout the timeout for receiving the whole response, including the wait for a connection
 * @param maxResponseBytes the maximum size of the response body
 */
public record Request(
        String method,
        String target,
        Map<String, String> headers,
        byte[] body,
        boolean idempotent,
        Duration readTimeout,
        Duration headerTimeout,
        Duration timeout,
        int maxResponseBytes) {
    private static final int DEFAULT_MAX_RESPONSE_BYTES = 16 << 20;

    /**
     * Validates the target.
     *
     * @throws IllegalArgumentException if it contains a space or a control character
     */
    public Request {
        if (target.chars().anyMatch(c -> c <= ' ' || c == 0x7f)) {
            throw new IllegalArgumentException(
                    "the request target contains a space or a control character");
        }
        headers = Collections.unmodifiableMap(new LinkedHashMap<>(headers));
    }

    /**
     * Creates a request without a body and with a response limit of 16 MiB. It is idempotent if the
     * method is GET.
     */
    public static Request of(String method, String target, Duration timeout) {
        return new Request(
                method,
                target,
                Map.of(),
                new byte[0],
                method.equals("GET"),
                Duration.ZERO,
                timeout,
                timeout,
                DEFAULT_MAX_RESPONSE_BYTES);
    }

    /** Returns a copy with one more header. */
    public Request withHeader(String name, String value) {
        return copyWith(builder -> builder.headers.put(name, value));
    }

    /** Returns a copy with a body of the given media type. */
    public Request withBody(String contentType, byte[] bytes) {
        return withHeader("Content-Type", contentType).copyWith(builder -> builder.body = bytes);
    }

    /** Returns a copy that may use a pooled connection and may be sent twice. */
    public Request asIdempotent() {
        return copyWith(builder -> builder.idempotent = true);
    }

    /** Returns a copy that fails if the server sends nothing for the given time. */
    public Request withReadTimeout(Duration newTimeout) {
        return copyWith(builder -> builder.readTimeout = newTimeout);
    }

    /** Returns a copy with the given timeout for the response headers. */
    public Request withHeaderTimeout(Duration newTimeout) {
        return copyWith(builder -> builder.headerTimeout = newTimeout);
    }

    /** Returns a copy with the given maximum size of the response body, in bytes. */
    public Request withMaxResponseBytes(int maxBytes) {
        return copyWith(builder -> builder.maxResponseBytes = maxBytes);
    }

    private Request copyWith(Consumer<Builder> change) {
        Builder builder = new Builder();
        change.accept(builder);
        return new Request(
                method,
                target,
                builder.headers,
                builder.body,
                builder.idempotent,
                builder.readTimeout,
                builder.headerTimeout,
                timeout,
                builder.maxResponseBytes);
    }

    /** A mutable copy of the components that can be changed. */
    private final class Builder {
        final Map<String, String> headers = new LinkedHashMap<>(headers());
        byte[] body = body();
        boolean idempotent = idempotent();
        Duration readTimeout = readTimeout();
        Duration headerTimeout = headerTimeout();
        int maxResponseBytes = maxResponseBytes();
    }
}
