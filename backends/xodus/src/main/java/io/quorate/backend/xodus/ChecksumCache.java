package io.quorate.backend.xodus;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.atomic.AtomicReferenceArray;

/**
 * A direct-mapped cache of segments of the checksum tables of full files. Without it, reading a
 * page would take two disk reads. Thread-safe.
 */
final class ChecksumCache {
    /** The number of consecutive pages whose checksums are read and cached together. */
    static final int SEGMENT_PAGES = 256;

    /** The heap usage of a segment, including its slot. */
    private static final int SEGMENT_BYTES = Integer.BYTES * SEGMENT_PAGES + 56;

    private static final int MAX_SEGMENTS = 1 << 16;

    private final AtomicReferenceArray<@Nullable Segment> slots;

    private record Segment(long fileId, int firstPage, int[] checksums) {}

    /** Creates a cache that uses at most {@code maxBytes} of heap, but holds at least a segment. */
    ChecksumCache(long maxBytes) {
        slots = new AtomicReferenceArray<>(Math.clamp(maxBytes / SEGMENT_BYTES, 1, MAX_SEGMENTS));
    }

    /** Returns the checksums of the segment that starts at a page, or null if they are absent. */
    int @Nullable [] get(long fileId, int firstPage) {
        Segment segment = slots.get(slot(fileId, firstPage));
        return segment != null && segment.fileId == fileId && segment.firstPage == firstPage
                ? segment.checksums
                : null;
    }

    void put(long fileId, int firstPage, int[] checksums) {
        slots.set(slot(fileId, firstPage), new Segment(fileId, firstPage, checksums));
    }

    private int slot(long fileId, int firstPage) {
        // With the default sizes, a file has 16 segments, so consecutive files do not collide.
        return Math.floorMod(17 * fileId + firstPage / SEGMENT_PAGES, slots.length());
    }
}
