package io.quorate.proxy.watch;

import com.google.protobuf.CodedOutputStream;

import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.quorate.api.proto.WatchResponse;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;

/**
 * A serialized watch response for a client: a small per-client envelope, followed by event bytes
 * that are shared by all clients.
 */
public record SerializedWatchResponse(byte[] envelope, EncodedEvents events) {
    private static final int WATCH_ID_FIELD = 2;
    private static final int FRAGMENT_FIELD = 7;

    /** Estimated memory use of a queued response, excluding its events. */
    private static final int OVERHEAD_BYTES = 64;

    /** Serializes a response without events. */
    static SerializedWatchResponse of(WatchResponse message) {
        return new SerializedWatchResponse(message.toByteArray(), EncodedEvents.NONE);
    }

    /**
     * Creates a response with events.
     *
     * @param header the serialized header field, including its tag
     * @param fragment whether more fragments of the same response follow
     */
    static SerializedWatchResponse of(
            byte[] header, long watchId, boolean fragment, EncodedEvents events) {
        int size = header.length;
        if (watchId != 0) {
            size += CodedOutputStream.computeInt64Size(WATCH_ID_FIELD, watchId);
        }
        if (fragment) {
            size += CodedOutputStream.computeBoolSize(FRAGMENT_FIELD, true);
        }
        byte[] envelope = new byte[size];
        CodedOutputStream out = CodedOutputStream.newInstance(envelope);
        try {
            out.writeRawBytes(header);
            if (watchId != 0) {
                out.writeInt64(WATCH_ID_FIELD, watchId);
            }
            if (fragment) {
                out.writeBool(FRAGMENT_FIELD, true);
            }
            out.checkNoSpaceLeft();
        } catch (IOException e) {
            throw new UncheckedIOException(e); // unreachable: writing to an array cannot fail
        }
        return new SerializedWatchResponse(envelope, events);
    }

    /** Returns the size that counts toward the client's queue limit. */
    int queuedBytes() {
        return OVERHEAD_BYTES + events.bytes().length;
    }

    /** A write-only marshaller; the server side never parses responses. */
    enum Marshaller implements MethodDescriptor.Marshaller<SerializedWatchResponse> {
        INSTANCE;

        @Override
        public InputStream stream(SerializedWatchResponse response) {
            return new ConcatenatedStream(response.envelope, response.events.bytes());
        }

        @Override
        public SerializedWatchResponse parse(InputStream stream) {
            throw new UnsupportedOperationException("responses are only serialized, never parsed");
        }
    }

    /** Reads two arrays in sequence without an intermediate copy. */
    private static final class ConcatenatedStream extends InputStream implements KnownLength {
        private final byte[] head;
        private final byte[] tail;
        private int position;

        ConcatenatedStream(byte[] head, byte[] tail) {
            this.head = head;
            this.tail = tail;
        }

        @Override
        public int available() {
            return head.length + tail.length - position;
        }

        @Override
        public int read() {
            if (available() == 0) {
                return -1;
            }
            int next = position++;
            return 255 & (next < head.length ? head[next] : tail[next - head.length]);
        }

        @Override
        public int read(byte[] target, int offset, int length) {
            if (available() == 0) {
                return length == 0 ? 0 : -1;
            }
            boolean inHead = position < head.length;
            byte[] source = inHead ? head : tail;
            int start = inHead ? position : position - head.length;
            int count = Math.min(length, source.length - start);
            System.arraycopy(source, start, target, offset, count);
            position += count;
            return count;
        }
    }
}
