package io.quorate.engine.backup.format;

import io.quorate.spi.storage.LogPosition;

import java.nio.ByteBuffer;

/**
 * Describes a completed snapshot. The encoding is four longs: index, term, digest and length.
 *
 * @param position the last entry that the snapshot includes
 * @param digest the {@link LogPoint#digest} at that entry
 * @param streamBytes the length of the snapshot stream, before compression
 */
public record Manifest(LogPosition position, long digest, long streamBytes) {
    private static final int BYTES = 4 * Long.BYTES;

    /** Returns the point from which the log continues. */
    public LogPoint point() {
        return new LogPoint(position.index(), digest);
    }

    byte[] encode() {
        ByteBuffer out = ByteBuffer.allocate(BYTES);
        out.putLong(position.index()).putLong(position.term());
        return out.putLong(digest).putLong(streamBytes).array();
    }

    static Manifest decode(String name, byte[] content) throws CorruptObjectException {
        if (content.length != BYTES) {
            throw CorruptObjectException.invalid(name, "it has the wrong length");
        }
        ByteBuffer in = ByteBuffer.wrap(content);
        return new Manifest(
                new LogPosition(in.getLong(), in.getLong()), in.getLong(), in.getLong());
    }
}
