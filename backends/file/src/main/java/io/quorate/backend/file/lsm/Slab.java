package io.quorate.backend.file.lsm;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The larger values of one mem-table, outside the heap: rows live as long as the mem-table, too
 * long for a young generation and too short for an old one, and a collector that need not move them
 * stops the member for a shorter time. Filled by the committer, read by anybody who holds a {@link
 * VersionResources} with it; the last of these gives all memory back at once.
 */
final class Slab {
    /** A smaller value takes less as an object than as a place in here. */
    private static final int MIN_VALUE_BYTES = 64;

    /** The first piece of memory; each next one is twice as large until the last is reached. */
    private static final int MIN_CHUNK_BYTES = 16 << 10;

    private static final int MAX_CHUNK_BYTES = 1 << 20;

    private final AtomicInteger references = new AtomicInteger();

    // Used by the committer.
    private Arena arena; // null until the first value comes
    private MemorySegment chunk;
    private int chunkBytes = MIN_CHUNK_BYTES;
    private long used;
    private volatile long bytes;

    /** Somewhere to find the value again. */
    MemTableValue store(byte[] value) {
        if (value.length < MIN_VALUE_BYTES) return new MemTableValue.OnHeap(value);
        if (arena == null || chunk.byteSize() - used < value.length) addChunk(value.length);
        MemorySegment.copy(value, 0, chunk, ValueLayout.JAVA_BYTE, used, value.length);
        MemTableValue stored = new MemTableValue.OffHeap(chunk, (int) used, value.length);
        used += value.length;
        bytes += value.length;
        return stored;
    }

    @SuppressWarnings("MustBeClosedChecker") // The arena is closed when the slab is released.
    private void addChunk(int minBytes) {
        if (arena == null) arena = Arena.ofShared();
        chunk = arena.allocate(Math.max(minBytes, chunkBytes));
        used = 0;
        chunkBytes = Math.min(MAX_CHUNK_BYTES, 2 * chunkBytes);
    }

    /** The bytes of all values stored, including those that were replaced since. */
    long bytes() {
        return bytes;
    }

    void retain() {
        references.incrementAndGet();
    }

    void release() {
        // Counting down and up orders this after all that the committer did.
        if (references.decrementAndGet() == 0 && arena != null) arena.close();
    }
}
