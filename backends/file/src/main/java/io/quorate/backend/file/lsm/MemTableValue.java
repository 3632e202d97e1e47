package io.quorate.backend.file.lsm;

import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;

/** A value or a tombstone in a memtable. */
sealed interface MemTableValue {
    /** Marks a deleted key. Compared by identity. */
    MemTableValue TOMBSTONE = new OnHeap(MemTable.TOMBSTONE);

    /** Returns the length of the value, or 0 for a tombstone. */
    int length();

    /** Returns the value, which must not be modified, or {@link MemTable#TOMBSTONE}. */
    byte[] bytes();

    /** Like {@link #bytes()}, but may copy the value to the start of a buffer, and return that. */
    default byte[] bytes(byte[] buffer) {
        return bytes();
    }

    /** A small value, stored on the heap. */
    record OnHeap(byte[] bytes) implements MemTableValue {
        @Override
        public int length() {
            return bytes.length;
        }
    }

    /** A value stored in a {@link Slab}. Readers must hold a reference to the slab. */
    record OffHeap(MemorySegment chunk, int offset, int length) implements MemTableValue {
        @Override
        public byte[] bytes() {
            return bytes(DataBlock.NO_BUFFER);
        }

        @Override
        public byte[] bytes(byte[] buffer) {
            byte[] copy = length <= buffer.length ? buffer : new byte[length];
            MemorySegment.copy(chunk, ValueLayout.JAVA_BYTE, offset, copy, 0, length);
            return copy;
        }
    }
}
