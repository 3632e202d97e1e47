package io.quorate.api.gateway;

import io.grpc.StatusException;
import io.quorate.api.json.JsonValueScanner;

import java.util.Arrays;

/** The body of a request that holds one message. Not thread-safe. */
final class RequestBodyBuffer {
    /** How much larger a text may be than its message: base64, names, white space. */
    private static final int JSON_OVERHEAD_FACTOR = 2;

    private static final int INITIAL_CAPACITY = 512;

    private final int maxMessageBytes;
    private byte[] buffer = {};
    private int length;

    /** Also what was not kept because it is too much. */
    private long receivedBytes;

    RequestBodyBuffer(int maxMessageBytes) {
        this.maxMessageBytes = maxMessageBytes;
    }

    /** The longest text that is kept for a message of at most so many bytes. */
    static long maxJsonBytes(int maxMessageBytes) {
        return JSON_OVERHEAD_FACTOR * (long) maxMessageBytes;
    }

    void add(byte[] bytes, int offset, int count) {
        receivedBytes += count;
        if (receivedBytes > maxJsonBytes(maxMessageBytes)) {
            buffer = null;
            return;
        }
        if (length + count > buffer.length) {
            int doubled = Math.max(2 * buffer.length, INITIAL_CAPACITY);
            buffer = Arrays.copyOf(buffer, Math.max(doubled, length + count));
        }
        System.arraycopy(bytes, offset, buffer, length, count);
        length += count;
    }

    /**
     * What is in it.
     *
     * @throws StatusException RESOURCE_EXHAUSTED when that was too much to keep
     */
    JsonValueScanner values() throws StatusException {
        if (buffer == null) {
            throw GatewayMethod.tooLarge(receivedBytes, maxMessageBytes);
        }
        return new JsonValueScanner(buffer, length);
    }
}
