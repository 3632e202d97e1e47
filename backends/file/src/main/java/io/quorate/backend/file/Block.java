package io.quorate.backend.file;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.zip.CRC32C;

/**
 * Sorted entries of one keyspace, the unit of reading and of checksums in a table file, big-endian:
 *
 * <pre>
 * entries   each: key length u32 | value length u32, -1 for a tombstone | key | value
 * offsets   u32 of each entry
 * middles   of the entries' long values, each: offset in the file u64 | length u32
 * counts    of middles u32 | of entries u32
 * crc       u32, CRC32C of table id, offset of the block in the file, and all of the above
 * </pre>
 *
 * <p>Of a long value a block holds the ends only, so that a search for keys, and for what rows
 * begin and end with, reads little of the file. Its length is written negative, and in place of the
 * value stand its first {@link #HEAD_BYTES}, its last {@link #TAIL_BYTES}, and u32 each: which of
 * the middles has the rest, and from which byte on. A middle is the rests of neighbours one after
 * another, and a CRC as above.
 */
final class Block {
    /** Bytes of an entry beside its key and value. */
    static final int ENTRY_OVERHEAD_BYTES = 12;

    static final int TRAILER_BYTES = 12;
    static final int MIDDLE_BYTES = 12;

    /**
     * From this length on a value is long. Below it, so many rows share a block that a second read
     * would cost a get more than a start would save.
     */
    static final int LONG_BYTES = 512;

    /** Enough for the fields of a row before its value, with a key of a hundred bytes. */
    static final int HEAD_BYTES = 128;

    static final int TAIL_BYTES = 16;

    /** What an entry has in place of a long value. */
    static final int ENDS_BYTES = HEAD_BYTES + TAIL_BYTES + 8;

    private static final VarHandle INT =
            MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);

    private static final VarHandle LONG =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private final byte[] bytes;
    private final int count;
    private final int middleCount;
    private final int middles;
    private final int offsets;

    /** Reads the middles that a block names. */
    interface Middles {
        byte[] read(long offset, int length);
    }

    /** Wraps bytes that passed {@link #check} and {@link #isWellFormed}. */
    Block(byte[] bytes) {
        this.bytes = bytes;
        middleCount = int32(bytes, bytes.length - TRAILER_BYTES);
        count = int32(bytes, bytes.length - TRAILER_BYTES + 4);
        middles = bytes.length - TRAILER_BYTES - MIDDLE_BYTES * middleCount;
        offsets = middles - 4 * count;
    }

    static int int32(byte[] bytes, int at) {
        return (int) INT.get(bytes, at);
    }

    static void putInt32(byte[] bytes, int at, int value) {
        INT.set(bytes, at, value);
    }

    static void putInt64(byte[] bytes, int at, long value) {
        LONG.set(bytes, at, value);
    }

    static int crc(byte[] bytes, int length, long table, long offset) {
        CRC32C crc = new CRC32C();
        byte[] place = new byte[16];
        for (int i = 0; i < 8; i++) {
            place[i] = (byte) (table >>> 56 - 8 * i);
            place[8 + i] = (byte) (offset >>> 56 - 8 * i);
        }
        crc.update(place, 0, 16);
        crc.update(bytes, 0, length);
        return (int) crc.getValue();
    }

    /** Whether the last four bytes are the checksum of the others at this place. */
    static boolean check(byte[] bytes, long table, long offset) {
        int length = bytes.length - 4;
        return crc(bytes, length, table, offset) == int32(bytes, length);
    }

    /** Whether all counts, offsets and lengths stay inside the block and its middles. */
    static boolean isWellFormed(byte[] bytes) {
        if (bytes.length < TRAILER_BYTES) return false;
        Block block = new Block(bytes);
        long tables = (long) MIDDLE_BYTES * block.middleCount + 4L * block.count;
        if (block.middleCount < 0 || block.count < 1 || tables > bytes.length - TRAILER_BYTES) {
            return false;
        }
        for (int entry = 0; entry < block.count; entry++) {
            if (!block.fits(block.at(entry))) return false;
        }
        return true;
    }

    private boolean fits(int at) {
        if (at < 0 || at > offsets - 8) return false;
        int keyLength = int32(bytes, at);
        long length = int32(bytes, at + 4);
        long end = at + 8L + keyLength + (length < -1 ? ENDS_BYTES : Math.max(length, 0));
        if (keyLength < 0 || end > offsets) return false;
        if (length >= -1) return true;
        int middle = int32(bytes, (int) end - 8);
        int from = int32(bytes, (int) end - 4);
        long rest = -length - HEAD_BYTES - TAIL_BYTES;
        if (middle < 0 || middle >= middleCount || from < 0 || rest < 0) return false;
        return from + rest <= int32(bytes, middles + MIDDLE_BYTES * middle + 8);
    }

    int count() {
        return count;
    }

    byte[] key(int entry) {
        int at = at(entry);
        return Arrays.copyOfRange(bytes, at + 8, at + 8 + int32(bytes, at));
    }

    boolean isTombstone(int entry) {
        return int32(bytes, at(entry) + 4) == -1;
    }

    /** Bytes of the value, -1 for a tombstone. */
    int valueLength(int entry) {
        int length = int32(bytes, at(entry) + 4);
        return length < -1 ? -length : length;
    }

    /** The value, or {@link MemTable#TOMBSTONE}. */
    byte[] value(int entry, Middles source) {
        int at = at(entry);
        int length = int32(bytes, at + 4);
        if (length == -1) return MemTable.TOMBSTONE;
        int start = at + 8 + int32(bytes, at);
        return length < 0
                ? longValue(start, -length, source)
                : Arrays.copyOfRange(bytes, start, start + length);
    }

    private byte[] longValue(int start, int length, Middles source) {
        int tail = start + HEAD_BYTES;
        int place = tail + TAIL_BYTES;
        byte[] middle = middle(int32(bytes, place), source);
        byte[] value = new byte[length];
        int tailTo = length - TAIL_BYTES;
        System.arraycopy(bytes, start, value, 0, HEAD_BYTES);
        System.arraycopy(middle, int32(bytes, place + 4), value, HEAD_BYTES, tailTo - HEAD_BYTES);
        System.arraycopy(bytes, tail, value, tailTo, TAIL_BYTES);
        return value;
    }

    /**
     * The ends of a value as {@link io.quorate.spi.storage.Cursor#valueEnds} gives them, or -1 when
     * the block does not hold that much of it. Not for a tombstone.
     */
    int valueEnds(int entry, byte[] first, byte[] last) {
        int at = at(entry);
        int length = valueLength(entry);
        boolean apart = int32(bytes, at + 4) < 0;
        if (apart && (first.length > HEAD_BYTES || last.length > TAIL_BYTES)) return -1;
        int start = at + 8 + int32(bytes, at);
        int end = start + (apart ? HEAD_BYTES + TAIL_BYTES : length);
        int tail = Math.min(last.length, length);
        System.arraycopy(bytes, start, first, 0, Math.min(first.length, length));
        System.arraycopy(bytes, end - tail, last, last.length - tail, tail);
        return length;
    }

    int middleCount() {
        return middleCount;
    }

    byte[] middle(int number, Middles source) {
        int at = middles + MIDDLE_BYTES * number;
        return source.read((long) LONG.get(bytes, at), int32(bytes, at + 8));
    }

    /** The entry with this key, or -(position of the next larger) - 1. */
    int search(byte[] key) {
        int low = 0;
        int high = count - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            int order = compare(middle, key);
            if (order == 0) return middle;
            if (order < 0) low = middle + 1;
            else high = middle - 1;
        }
        return -low - 1;
    }

    private int compare(int entry, byte[] key) {
        int at = at(entry);
        int length = int32(bytes, at);
        return Arrays.compareUnsigned(bytes, at + 8, at + 8 + length, key, 0, key.length);
    }

    private int at(int entry) {
        return int32(bytes, offsets + 4 * entry);
    }
}
