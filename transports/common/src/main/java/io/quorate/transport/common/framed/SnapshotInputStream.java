package io.quorate.transport.common.framed;

import java.io.IOException;
import java.io.InputStream;

/**
 * The body of an inbound snapshot. It reports the end of the stream only after the sender's end
 * frame.
 */
final class SnapshotInputStream extends InputStream {
    private static final byte[] EMPTY = {};

    /** Well above the size of the chunks that {@link OutboundSnapshot} sends. */
    private static final int MAX_CHUNK_BYTES = 1 << 20;

    private final FramedConnection connection;
    private final OutboundSnapshot.ByteCounter receivedBytesCounter;
    private byte[] chunk = EMPTY;
    private int position;
    private boolean finished;

    SnapshotInputStream(
            FramedConnection connection, OutboundSnapshot.ByteCounter receivedBytesCounter) {
        this.connection = connection;
        this.receivedBytesCounter = receivedBytesCounter;
    }

    /** Returns whether all data has been read. Consumes the end frame if it is next. */
    boolean atEnd() throws IOException {
        return !fill();
    }

    @Override
    public int read() throws IOException {
        return fill() ? chunk[position++] & 0xff : -1;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        if (length == 0) return 0;
        if (!fill()) return -1;
        int count = Math.min(length, chunk.length - position);
        System.arraycopy(chunk, position, target, offset, count);
        position += count;
        return count;
    }

    private boolean fill() throws IOException {
        while (position == chunk.length && !finished) {
            FrameCodec.Frame frame = connection.codec().read(MAX_CHUNK_BYTES);
            switch (frame.kind()) {
                case SNAPSHOT_CHUNK -> {
                    chunk = frame.payload();
                    position = 0;
                    receivedBytesCounter.add(chunk.length);
                }
                case SNAPSHOT_END -> finished = true;
                case SNAPSHOT_ABORT ->
                        throw new IOException("the sender aborted the snapshot: " + frame.text());
                default ->
                        throw new IOException(
                                "unexpected frame " + frame.kind() + " inside a snapshot");
            }
        }
        return position < chunk.length;
    }
}
