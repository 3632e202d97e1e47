package io.quorate.backend.file.lsm;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.zip.CRC32C;

/**
 * An SSTable data block: sorted entries of one keyspace, which are read and checksummed together.
 * The layout is big-endian:
 *
 * <pre>
 * entries    each: key length u32 | value length u32 (-1 for a tombstone) | key | value
 * offsets    u32 for each entry
 * overflows  for each overflow block: file offset u64 | length u32
 * counts     overflow blocks u32 | entries u32
 * crc        u32, CRC32C of the table ID, the block's file offset and all of the above
 * </pre>
 *
 * <p>Only the prefix and suffix of a large value are stored inline, so that a scan of keys and
 * record headers reads little of the file. Its length is stored negated, and its value field holds
 * the first {@link #PREFIX_BYTES} bytes, the last {@link #SUFFIX_BYTES} bytes, the index of the
 * overflow block that has the remainder (u32), and the offset in that block (u32). An overflow
 * block is the concatenated remainders of adjacent values, followed by a CRC computed as above.
 */
final class DataBlock {
    /** Size of an entry, excluding its key and value. */
    static final int ENTRY_OVERHEAD_BYTES = 12;

    static final int TRAILER_BYTES = 12;
    static final int OVERFLOW_HANDLE_BYTES = 12;

    /**
     * Values of at least this size use an overflow block. Smaller values stay inline: for them, the
     * extra read per point lookup would outweigh the faster key scan at startup.
     */
    static final int LARGE_VALUE_BYTES = 512;

    /** Large enough for the fields that precede the value in an MVCC record with a 100-byte key. */
    static final int PREFIX_BYTES = 128;

    static final int SUFFIX_BYTES = 16;

    /** Size of the inline representation of a large value. */
    static final int LARGE_VALUE_STUB_BYTES = PREFIX_BYTES + SUFFIX_BYTES + 8;

    /** Pass this instead of a reusable buffer to get an array of exactly the value's length. */
    static final byte[] NO_BUFFER = {};

    private static final VarHandle INT =
            MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);

    private static final VarHandle LONG =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private final byte[] bytes;
    private final int entryCount;
    private final int overflowCount;
    private final int overflowHandlesOffset;
    private final int entryOffsetsOffset;

    /** Reads the overflow blocks that a data block refers to. */
    interface OverflowReader {
        /**
         * Fills in a large value at the start of an array, from a verified overflow block. The
         * caller then writes the prefix and the suffix.
         *
         * @param offset the file offset of the overflow block
         * @param length the length of the overflow block
         * @param start the position of the value's remainder in the block
         */
        void read(long offset, int length, int start, byte[] value, int valueLength);
    }

    /**
     * Wraps the start of an array, which has passed {@link #hasValidChecksum} and {@link
     * #isWellFormed}.
     */
    DataBlock(byte[] bytes, int length) {
        this.bytes = bytes;
        overflowCount = getInt32(bytes, length - TRAILER_BYTES);
        entryCount = getInt32(bytes, length - TRAILER_BYTES + 4);
        overflowHandlesOffset = length - TRAILER_BYTES - OVERFLOW_HANDLE_BYTES * overflowCount;
        entryOffsetsOffset = overflowHandlesOffset - 4 * entryCount;
    }

    static int getInt32(byte[] bytes, int position) {
        // Unlike a VarHandle, this is also fast before C2 has compiled and inlined it.
        return bytes[position] << 24
                | (bytes[position + 1] & 0xff) << 16
                | (bytes[position + 2] & 0xff) << 8
                | (bytes[position + 3] & 0xff);
    }

    static void putInt32(byte[] bytes, int position, int value) {
        INT.set(bytes, position, value);
    }

    static void putInt64(byte[] bytes, int position, long value) {
        LONG.set(bytes, position, value);
    }

    static int crc(byte[] bytes, int length, long tableId, long offset) {
        return crc(bytes, 0, length, tableId, offset);
    }

    static int crc(byte[] bytes, int start, int length, long tableId, long offset) {
        CRC32C crc = new CRC32C();
        byte[] location = new byte[16];
        for (int i = 0; i < 8; i++) {
            location[i] = (byte) (tableId >>> 56 - 8 * i);
            location[8 + i] = (byte) (offset >>> 56 - 8 * i);
        }
        crc.update(location, 0, 16);
        crc.update(bytes, start, length);
        return (int) crc.getValue();
    }

    /**
     * Returns whether the last four bytes are the correct checksum for this content, table and
     * offset.
     */
    static boolean hasValidChecksum(byte[] bytes, long tableId, long offset) {
        return hasValidChecksum(bytes, 0, bytes.length, tableId, offset);
    }

    /** Like {@link #hasValidChecksum(byte[], long, long)}, for a block within a larger array. */
    static boolean hasValidChecksum(
            byte[] bytes, int start, int length, long tableId, long offset) {
        return crc(bytes, start, length - 4, tableId, offset)
                == getInt32(bytes, start + length - 4);
    }

    /**
     * Returns whether all counts, offsets and lengths are within the bounds of the block and its
     * overflow blocks.
     */
    static boolean isWellFormed(byte[] bytes, int length) {
        if (length < TRAILER_BYTES) return false;
        DataBlock block = new DataBlock(bytes, length);
        long indexBytes =
                (long) OVERFLOW_HANDLE_BYTES * block.overflowCount + 4L * block.entryCount;
        if (block.overflowCount < 0
                || block.entryCount < 1
                || indexBytes > length - TRAILER_BYTES) {
            return false;
        }
        for (int entryIndex = 0; entryIndex < block.entryCount; entryIndex++) {
            if (!block.isEntryInBounds(block.entryOffset(entryIndex))) return false;
        }
        return true;
    }

    private boolean isEntryInBounds(int position) {
        if (position < 0 || position > entryOffsetsOffset - 8) return false;
        int keyLength = getInt32(bytes, position);
        long length = getInt32(bytes, position + 4);
        long end =
                position
                        + 8L
                        + keyLength
                        + (length < -1 ? LARGE_VALUE_STUB_BYTES : Math.max(length, 0));
        if (keyLength < 0 || end > entryOffsetsOffset) return false;
        if (length >= -1) return true;
        int overflowIndex = getInt32(bytes, (int) end - 8);
        int overflowOffset = getInt32(bytes, (int) end - 4);
        long overflowLength = -length - PREFIX_BYTES - SUFFIX_BYTES;
        if (overflowIndex < 0
                || overflowIndex >= overflowCount
                || overflowOffset < 0
                || overflowLength < 0) {
            return false;
        }
        return overflowOffset + overflowLength <= overflowLength(overflowIndex);
    }

    int entryCount() {
        return entryCount;
    }

    byte[] key(int entryIndex) {
        int position = entryOffset(entryIndex);
        return Arrays.copyOfRange(bytes, position + 8, position + 8 + getInt32(bytes, position));
    }

    /** Returns the length of the value, or -1 for a tombstone. */
    int valueLength(int entryIndex) {
        int length = getInt32(bytes, entryOffset(entryIndex) + 4);
        return length < -1 ? -length : length;
    }

    /** Returns the value, at the start of a buffer if it fits, or {@link MemTable#TOMBSTONE}. */
    byte[] value(int entryIndex, OverflowReader overflowReader, byte[] buffer) {
        int position = entryOffset(entryIndex);
        int storedLength = getInt32(bytes, position + 4);
        if (storedLength == -1) return MemTable.TOMBSTONE;
        int start = position + 8 + getInt32(bytes, position);
        int length = Math.abs(storedLength);
        byte[] value = length <= buffer.length ? buffer : new byte[length];
        if (storedLength < 0) readLargeValue(start, value, length, overflowReader);
        else System.arraycopy(bytes, start, value, 0, length);
        return value;
    }

    private void readLargeValue(
            int start, byte[] value, int length, OverflowReader overflowReader) {
        int suffixOffset = start + PREFIX_BYTES;
        int referenceOffset = suffixOffset + SUFFIX_BYTES;
        int overflowIndex = getInt32(bytes, referenceOffset);
        overflowReader.read(
                overflowOffset(overflowIndex),
                overflowLength(overflowIndex),
                getInt32(bytes, referenceOffset + 4),
                value,
                length);
        System.arraycopy(bytes, start, value, 0, PREFIX_BYTES);
        System.arraycopy(bytes, suffixOffset, value, length - SUFFIX_BYTES, SUFFIX_BYTES);
    }

    /**
     * Implements {@link io.quorate.spi.storage.Cursor#readValuePrefixAndSuffix} from the inline
     * bytes, and returns -1 if they do not suffice. Must not be called for a tombstone.
     */
    int readValuePrefixAndSuffix(int entryIndex, byte[] prefix, byte[] suffix) {
        int position = entryOffset(entryIndex);
        int length = valueLength(entryIndex);
        boolean large = getInt32(bytes, position + 4) < 0;
        if (large && (prefix.length > PREFIX_BYTES || suffix.length > SUFFIX_BYTES)) return -1;
        int start = position + 8 + getInt32(bytes, position);
        int end = start + (large ? PREFIX_BYTES + SUFFIX_BYTES : length);
        int suffixLength = Math.min(suffix.length, length);
        System.arraycopy(bytes, start, prefix, 0, Math.min(prefix.length, length));
        System.arraycopy(
                bytes, end - suffixLength, suffix, suffix.length - suffixLength, suffixLength);
        return length;
    }

    int overflowCount() {
        return overflowCount;
    }

    long overflowOffset(int overflowIndex) {
        int position = overflowHandlesOffset + OVERFLOW_HANDLE_BYTES * overflowIndex;
        return (long) getInt32(bytes, position) << 32
                | Integer.toUnsignedLong(getInt32(bytes, position + 4));
    }

    int overflowLength(int overflowIndex) {
        return getInt32(bytes, overflowHandlesOffset + OVERFLOW_HANDLE_BYTES * overflowIndex + 8);
    }

    /**
     * Returns the index of the entry with this key, or {@code -(insertion point) - 1} if there is
     * none.
     */
    int search(byte[] key) {
        int low = 0;
        int high = entryCount - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            int comparison = compareKey(middle, key);
            if (comparison == 0) return middle;
            if (comparison < 0) low = middle + 1;
            else high = middle - 1;
        }
        return -low - 1;
    }

    private int compareKey(int entryIndex, byte[] key) {
        int position = entryOffset(entryIndex);
        int length = getInt32(bytes, position);
        return Arrays.compareUnsigned(
                bytes, position + 8, position + 8 + length, key, 0, key.length);
    }

    private int entryOffset(int entryIndex) {
        return getInt32(bytes, entryOffsetsOffset + 4 * entryIndex);
    }
}
