package io.quorate.api.http;

import java.util.Arrays;

/**
 * Buffers a request body within the server's memory budget. A body that is too large, or for which
 * no memory is available, is counted but discarded. Not thread-safe.
 */
public final class BufferedBody {
    private static final byte[] EMPTY = {};

    /**
     * The memory that a body may use.
     *
     * @param maxBytes the maximum size of the body
     * @param expansion the bytes to reserve per byte of the body, for the body and its parsed form
     */
    public record Limit(int maxBytes, int expansion) {}

    private final HttpResponseWriter response;
    private final Limit limit;

    /** The value of {@code Content-Length}, or 0 if it is unknown. */
    private final long declaredBytes;

    private byte[] buffer = EMPTY;
    private long receivedBytes;
    private long reservedBytes;
    private boolean overloaded;

    public BufferedBody(HttpRequest request, HttpResponseWriter response, Limit limit) {
        this.response = response;
        this.limit = limit;
        this.declaredBytes = parseLength(request.header("content-length"));
    }

    private static long parseLength(String header) {
        try {
            return header.isEmpty() ? 0 : Long.parseLong(header);
        } catch (NumberFormatException e) {
            return 0; // Only a hint; the connection validates the framing.
        }
    }

    /** Appends the next bytes. Blocks while the server has no memory for them. */
    public void add(byte[] bytes, int offset, int length) {
        receivedBytes += length;
        if (!isTooLarge() && !overloaded && receivedBytes > buffer.length) grow();
        if (isTooLarge() || overloaded) {
            discard();
        } else {
            System.arraycopy(bytes, offset, buffer, (int) receivedBytes - length, length);
        }
    }

    private void grow() {
        long wanted =
                declaredBytes >= receivedBytes
                        ? declaredBytes
                        : Math.max(receivedBytes, 2L * buffer.length);
        int capacity = (int) Math.min(wanted, limit.maxBytes);
        if (reserve((long) capacity * limit.expansion)) buffer = Arrays.copyOf(buffer, capacity);
    }

    private void discard() {
        buffer = EMPTY;
        if (reservedBytes > 0) response.reserveRequestBytes(0);
        reservedBytes = 0;
    }

    /**
     * Grows the reservation to at least the given total, blocking until it is granted.
     *
     * @return false if the server is overloaded
     */
    public boolean reserve(long totalBytes) {
        if (totalBytes > reservedBytes) {
            overloaded |= !response.reserveRequestBytes(totalBytes);
            reservedBytes = totalBytes;
        }
        return !overloaded;
    }

    public long reservedBytes() {
        return reservedBytes;
    }

    /** Returns the size of the body so far, including discarded bytes. */
    public long receivedBytes() {
        return receivedBytes;
    }

    /** Returns whether the body was discarded because it exceeds the limit. */
    public boolean isTooLarge() {
        return Math.max(receivedBytes, declaredBytes) > limit.maxBytes;
    }

    /** Returns whether the body was discarded for lack of memory, which calls for status 429. */
    public boolean isOverloaded() {
        return overloaded;
    }

    /**
     * Returns the complete body, which is empty if it was discarded. This object does not retain
     * it, because a connection may keep its last request for days. The reservation stays.
     */
    public byte[] take() {
        byte[] body =
                buffer.length > receivedBytes ? Arrays.copyOf(buffer, (int) receivedBytes) : buffer;
        buffer = EMPTY;
        return body;
    }
}
