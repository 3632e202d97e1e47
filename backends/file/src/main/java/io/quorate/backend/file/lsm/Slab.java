package io.quorate.backend.file.lsm;

import org.jspecify.annotations.Nullable;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Off-heap storage for the larger values of one memtable. These values live as long as the
 * memtable, which is too long for the young generation and too short for the old one; keeping them
 * off the heap shortens GC pauses.
 *
 * <p>Only the committing thread writes. Any thread that retains a {@link VersionResources}
 * containing the slab may read. The last release frees all memory at once.
 */
final class Slab {
    /** Smaller values use less memory as heap objects. */
    private static final int MIN_VALUE_BYTES = 64;

    /** Size of the first chunk. Each following chunk doubles in size, up to the maximum. */
    private static final int MIN_CHUNK_BYTES = 16 << 10;

    private static final int MAX_CHUNK_BYTES = 128 << 10;

    /** A larger value is allocated separately, so that little space is wasted at a chunk's end. */
    private static final int MAX_CHUNKED_VALUE_BYTES = MIN_CHUNK_BYTES;

    private final AtomicInteger refCount = new AtomicInteger();

    // Confined to the committing thread.
    private @Nullable Arena arena; // allocated lazily
    private MemorySegment chunk = MemorySegment.NULL;
    private int nextChunkBytes = MIN_CHUNK_BYTES;
    private int chunkUsedBytes;
    private volatile long storedBytes;

    /** Stores a value and returns a handle to it. */
    MemTableValue store(byte[] value) {
        if (value.length < MIN_VALUE_BYTES) return new MemTableValue.OnHeap(value);
        storedBytes += value.length;
        if (value.length > MAX_CHUNKED_VALUE_BYTES) return copy(value, allocate(value.length), 0);
        if (chunk.byteSize() - chunkUsedBytes < value.length) {
            chunk = allocate(nextChunkBytes);
            chunkUsedBytes = 0;
            nextChunkBytes = Math.min(MAX_CHUNK_BYTES, 2 * nextChunkBytes);
        }
        int offset = chunkUsedBytes;
        chunkUsedBytes += value.length;
        return copy(value, chunk, offset);
    }

    private static MemTableValue copy(byte[] value, MemorySegment target, int offset) {
        MemorySegment.copy(value, 0, target, ValueLayout.JAVA_BYTE, offset, value.length);
        return new MemTableValue.OffHeap(target, offset, value.length);
    }

    @SuppressWarnings("MustBeClosedChecker") // The arena is closed when the slab is released.
    private MemorySegment allocate(int bytes) {
        if (arena == null) arena = Arena.ofShared();
        return arena.allocate(bytes);
    }

    /** Returns the total size of all stored values, including overwritten ones. */
    long storedBytes() {
        return storedBytes;
    }

    void retain() {
        refCount.incrementAndGet();
    }

    void release() {
        // The atomic reference count orders this after all writes by the committing thread.
        if (refCount.decrementAndGet() == 0 && arena != null) arena.close();
    }
}
