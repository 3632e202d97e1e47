package io.quorate.backend.file.lsm;

import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;

/** What a mem-table says of a key. */
sealed interface MemTableValue {
    /** The key is deleted. Known by identity. */
    MemTableValue TOMBSTONE = new OnHeap(MemTable.TOMBSTONE);

    /** Bytes of the value, 0 for a tombstone. */
    int length();

    /** The value, which the caller does not change, or {@link MemTable#TOMBSTONE}. */
    byte[] bytes();

    /** A small one. */
    record OnHeap(byte[] bytes) implements MemTableValue {
        @Override
        public int length() {
            return bytes.length;
        }
    }

    /** Part of a {@link Slab}'s memory; read by threads that hold the slab. */
    record OffHeap(MemorySegment chunk, int offset, int length) implements MemTableValue {
        @Override
        public byte[] bytes() {
            byte[] copy = new byte[length];
            MemorySegment.copy(chunk, ValueLayout.JAVA_BYTE, offset, copy, 0, length);
            return copy;
        }
    }
}
