package io.quorate.transport.hazelcast;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * A message published on a topic:
 *
 * <pre>
 * long  ID of the receiving end of the connection; the other end has the negated ID
 * byte  ordinal of the {@link Kind}
 * ...   content
 * </pre>
 *
 * @param to the receiving end; positive for the end that initiated the connection
 */
record Frame(long to, Kind kind, ByteBuffer content) {
    private static final int HEADER_BYTES = Long.BYTES + 1;
    private static final Kind[] KINDS = Kind.values();

    /** The frame type. The ordinal is the value on the wire. */
    enum Kind {
        /** Opens a connection. The content is the reply topic. */
        OPEN,
        /** Accepts a connection. The content is the topic for further frames. */
        OPENED,
        /** An int sequence number, counted per direction, followed by the payload. */
        DATA,
        /** A flow-control credit: the number of bytes consumed, as an int. */
        READ,
        /** Closes the connection in both directions. */
        CLOSED
    }

    static Frame parse(byte[] bytes) throws IOException {
        ByteBuffer buffer = ByteBuffer.wrap(bytes);
        if (bytes.length < HEADER_BYTES
                || bytes[Long.BYTES] < 0
                || bytes[Long.BYTES] >= KINDS.length) {
            throw new IOException(
                    "invalid frame; another application may be publishing on this topic");
        }
        Frame frame = new Frame(buffer.getLong(), KINDS[buffer.get()], buffer);
        boolean hasInt = frame.kind == Kind.DATA || frame.kind == Kind.READ;
        if (hasInt && buffer.remaining() < Integer.BYTES) {
            throw new IOException("truncated " + frame.kind + " frame");
        }
        return frame;
    }

    String text() {
        return StandardCharsets.UTF_8.decode(content).toString();
    }

    static byte[] closedFrame(long to) {
        return allocateWithHeader(to, Kind.CLOSED, 0).array();
    }

    static byte[] textFrame(long to, Kind kind, String text) {
        byte[] content = text.getBytes(StandardCharsets.UTF_8);
        return allocateWithHeader(to, kind, content.length).put(content).array();
    }

    static byte[] creditFrame(long to, int consumedBytes) {
        return allocateWithHeader(to, Kind.READ, Integer.BYTES).putInt(consumedBytes).array();
    }

    static byte[] dataFrame(long to, int sequence, byte[] bytes, int offset, int length) {
        return allocateWithHeader(to, Kind.DATA, Integer.BYTES + length)
                .putInt(sequence)
                .put(bytes, offset, length)
                .array();
    }

    private static ByteBuffer allocateWithHeader(long to, Kind kind, int length) {
        return ByteBuffer.allocate(HEADER_BYTES + length).putLong(to).put((byte) kind.ordinal());
    }
}
