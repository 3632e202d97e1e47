package io.quorate.backend.file.wal;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * Reads the records of a segment through a small window, so that recovery needs the same memory for
 * segments and records of any size. Not thread-safe.
 */
final class SegmentReader {
    private static final int WINDOW_BYTES = 256 << 10;

    /** No control record is larger, and neither are the fields of an entry before its data. */
    private static final int RECORD_PREFIX_BYTES = WalFormat.SEGMENT_HEADER_BYTES;

    private final WalSegment segment;
    private final int end;
    private final ByteBuffer window;
    private int windowOffset;

    /** Creates a reader for the first {@code end} bytes of a segment. */
    SegmentReader(WalSegment segment, int end) {
        this.segment = segment;
        this.end = end;
        window = ByteBuffer.allocate(Math.min(WINDOW_BYTES, end)).limit(0);
    }

    WalSegment segment() {
        return segment;
    }

    int end() {
        return end;
    }

    /** Like {@link WalFormat#isIntact}, for the record at a file offset. */
    boolean isIntact(int offset) throws IOException {
        if (end - offset < WalFormat.HEADER_BYTES) return false;
        int position = seek(offset, WalFormat.HEADER_BYTES);
        if (!WalFormat.hasPlausibleHeader(window, position, end - offset, segment.id)) return false;
        int length = window.getInt(position);
        int expectedCrc = WalFormat.storedCrc(window, position);
        CRC32C crc = WalFormat.startCrc(offset, length);
        int recordEnd = offset + WalFormat.HEADER_BYTES + length;
        for (int from = offset + WalFormat.CHECKSUMMED_OFFSET; from < recordEnd; ) {
            position = seek(from, 1);
            int count = Math.min(recordEnd - from, window.limit() - position);
            crc.update(window.array(), position, count);
            from += count;
        }
        return (int) crc.getValue() == expectedCrc;
    }

    /**
     * Returns a buffer that starts with the record at a file offset, and is valid until the next
     * call. It may lack the data of an entry.
     */
    ByteBuffer record(int offset) throws IOException {
        int bytes = Math.min(RECORD_PREFIX_BYTES, end - offset);
        return window.slice(seek(offset, bytes), bytes);
    }

    /** Moves the window if it lacks the given bytes, and returns their position in it. */
    private int seek(int offset, int bytes) throws IOException {
        if (offset < windowOffset || offset + bytes > windowOffset + window.limit()) {
            windowOffset = offset;
            segment.readFully(
                    window.clear().limit(Math.min(window.capacity(), end - offset)), offset);
        }
        return offset - windowOffset;
    }
}
