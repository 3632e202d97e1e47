package io.quorate.api.gateway;

import io.grpc.StatusException;
import io.quorate.api.json.JsonValueScanner;

import org.jspecify.annotations.Nullable;

import java.util.Arrays;

/** Buffers a request body that contains a single message. Not thread-safe. */
final class RequestBodyBuffer {
    /**
     * How much larger the JSON may be than the protobuf message, to allow for base64, field names
     * and whitespace.
     */
    private static final int JSON_OVERHEAD_FACTOR = 2;

    private static final int INITIAL_CAPACITY = 512;

    private final int maxMessageBytes;
    private byte @Nullable [] buffer = {};
    private int length;

    /** The number of bytes received, including those discarded because the limit was exceeded. */
    private long receivedBytes;

    RequestBodyBuffer(int maxMessageBytes) {
        this.maxMessageBytes = maxMessageBytes;
    }

    /** Returns the maximum JSON size that is buffered for the given message size limit. */
    static long maxJsonBytes(int maxMessageBytes) {
        return JSON_OVERHEAD_FACTOR * (long) maxMessageBytes;
    }

    void add(byte[] bytes, int offset, int count) {
        receivedBytes += count;
        if (buffer == null || receivedBytes > maxJsonBytes(maxMessageBytes)) {
            buffer = null;
            return;
        }
        if (length + count > buffer.length) {
            int doubledCapacity = Math.max(2 * buffer.length, INITIAL_CAPACITY);
            buffer = Arrays.copyOf(buffer, Math.max(doubledCapacity, length + count));
        }
        System.arraycopy(bytes, offset, buffer, length, count);
        length += count;
    }

    /**
     * Returns a scanner over the body.
     *
     * @throws StatusException RESOURCE_EXHAUSTED if the body exceeded the limit
     */
    JsonValueScanner scanner() throws StatusException {
        if (buffer == null) {
            throw GatewayMethod.messageTooLarge(receivedBytes, maxMessageBytes);
        }
        return new JsonValueScanner(buffer, length);
    }
}
