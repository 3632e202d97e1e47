package io.quorate.api.http.client;

import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * An HTTP request with its limits. Immutable, provided that the body is not modified.
 *
 * @param method such as {@code GET}; every method may have a body
 * @param target path and query, percent-encoded, with a leading slash (RFC 9112, section 3.2.1)
 * @param headers without {@code Host} and {@code Content-Length}, which the client adds
 * @param body empty for none
 * @param idempotent whether the server may receive the request twice (RFC 9110, section 9.2.2)
 * @param readTimeout limit for each wait for bytes from the server; zero for none
 * @param headerTimeout limit until the response headers have arrived
 * @param timeout limit until the whole response has arrived; this and the header timeout include
 *     the wait for a connection
 * @param maxResponseBytes limit for the response body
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
        return with(copy -> copy.headers.put(name, value));
    }

    /** Returns a copy with a body of the given media type. */
    public Request withBody(String type, byte[] bytes) {
        return withHeader("Content-Type", type).with(copy -> copy.body = bytes);
    }

    /** Returns a copy that may use a pooled connection and may be sent twice. */
    public Request asIdempotent() {
        return with(copy -> copy.idempotent = true);
    }

    /** Returns a copy that fails if the server sends nothing for the given time. */
    public Request withReadTimeout(Duration limit) {
        return with(copy -> copy.readTimeout = limit);
    }

    /** Returns a copy with a shorter limit for the response headers. */
    public Request withHeaderTimeout(Duration limit) {
        return with(copy -> copy.headerTimeout = limit);
    }

    /** Returns a copy with another limit for the response body, in bytes. */
    public Request withMaxResponseBytes(int limit) {
        return with(copy -> copy.maxResponseBytes = limit);
    }

    private Request with(Consumer<Copy> change) {
        Copy copy = new Copy();
        change.accept(copy);
        return new Request(
                method,
                target,
                copy.headers,
                copy.body,
                copy.idempotent,
                copy.readTimeout,
                copy.headerTimeout,
                timeout,
                copy.maxResponseBytes);
    }

    /** A mutable copy of the components that can be changed. */
    private final class Copy {
        final Map<String, String> headers = new LinkedHashMap<>(headers());
        byte[] body = body();
        boolean idempotent = idempotent();
        Duration readTimeout = readTimeout();
        Duration headerTimeout = headerTimeout();
        int maxResponseBytes = maxResponseBytes();
    }
}
