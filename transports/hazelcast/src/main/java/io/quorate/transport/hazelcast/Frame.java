package io.quorate.transport.hazelcast;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * What is published: the bytes of
 *
 * <pre>
 * long  which end of a connection it is for; the other end has the negative number
 * byte  kind, the ordinal of {@link Kind}
 * ...   content
 * </pre>
 *
 * @param to positive for the end that connected
 */
record Frame(long to, Kind kind, ByteBuffer content) {
    private static final int HEADER_BYTES = Long.BYTES + 1;
    private static final Kind[] KINDS = Kind.values();

    /** What a frame is for. The order is the number in the bytes. */
    enum Kind {
        /** A new connection; the topic for answers. */
        OPEN,
        /** It is taken; the topic for what follows. */
        OPENED,
        /** The number of the frame among those of its direction, as an int, and bytes. */
        DATA,
        /** So many bytes were read, as an int. */
        READ,
        /** The end: nothing more comes, and nothing is read. */
        CLOSED
    }

    static Frame parse(byte[] bytes) throws IOException {
        ByteBuffer buffer = ByteBuffer.wrap(bytes);
        if (bytes.length < HEADER_BYTES
                || bytes[Long.BYTES] < 0
                || bytes[Long.BYTES] >= KINDS.length) {
            throw new IOException("somebody else publishes on this topic");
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

    static byte[] closed(long to) {
        return header(to, Kind.CLOSED, 0).array();
    }

    static byte[] of(long to, Kind kind, String text) {
        byte[] content = text.getBytes(StandardCharsets.UTF_8);
        return header(to, kind, content.length).put(content).array();
    }

    static byte[] read(long to, int count) {
        return header(to, Kind.READ, Integer.BYTES).putInt(count).array();
    }

    static byte[] data(long to, int sequence, byte[] bytes, int offset, int length) {
        return header(to, Kind.DATA, Integer.BYTES + length)
                .putInt(sequence)
                .put(bytes, offset, length)
                .array();
    }

    private static ByteBuffer header(long to, Kind kind, int length) {
        return ByteBuffer.allocate(HEADER_BYTES + length).putLong(to).put((byte) kind.ordinal());
    }
}
