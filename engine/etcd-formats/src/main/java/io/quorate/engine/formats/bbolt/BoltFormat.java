package io.quorate.engine.formats.bbolt;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * The bbolt file format, version 2, as written on a little-endian machine.
 *
 * <pre>
 * page     id u64 | flags u16 | count u16 | overflow u32 | elements | keys and values
 * branch   element: key offset from the element u32 | key size u32 | page id u64
 * leaf     element: flags u32 | key offset u32 | key size u32 | value size u32
 * meta     magic u32 | version u32 | page size u32 | flags u32 | root page u64 | sequence u64 |
 *          freelist page u64 | page count u64 | transaction u64 | FNV-1a of these 56 bytes u64
 * bucket   a leaf value: root page u64 | sequence u64; if root page is 0, the page follows inline
 * </pre>
 *
 * <p>A page with overflow {@code n} extends over the next {@code n} pages. Pages 0 and 1 are meta
 * pages; the valid one with the higher transaction ID is current.
 */
final class BoltFormat {
    static final int PAGE_BYTES = 4096;
    static final int MIN_PAGE_BYTES = 512;
    static final int MAX_PAGE_BYTES = 64 << 10;

    static final int PAGE_HEADER_BYTES = 16;
    static final int ELEMENT_BYTES = 16;
    static final int META_BYTES = 64;
    static final int BUCKET_HEADER_BYTES = 16;

    static final int BRANCH = 0x01;
    static final int LEAF = 0x02;
    static final int META = 0x04;
    static final int FREELIST = 0x10;

    /** Flag of a leaf element whose value is a bucket. */
    static final int BUCKET_LEAF_FLAG = 0x01;

    static final int MAGIC = 0xED0CDAED;
    static final int VERSION = 2;

    /** The freelist page ID of a file that does not persist its freelist. */
    static final long NO_FREELIST = -1;

    /** In a freelist page, indicates that the actual count is stored in the first element. */
    static final int COUNT_OVERFLOW = 0xFFFF;

    private static final VarHandle U16 = littleEndianView(short[].class);
    private static final VarHandle U32 = littleEndianView(int[].class);
    private static final VarHandle U64 = littleEndianView(long[].class);

    private BoltFormat() {}

    private static VarHandle littleEndianView(Class<?> type) {
        return MethodHandles.byteArrayViewVarHandle(type, ByteOrder.LITTLE_ENDIAN);
    }

    static int u16(byte[] bytes, int offset) {
        return (short) U16.get(bytes, offset) & 0xFFFF;
    }

    static int u32(byte[] bytes, int offset) {
        return (int) U32.get(bytes, offset);
    }

    static long u64(byte[] bytes, int offset) {
        return (long) U64.get(bytes, offset);
    }

    static void u16(byte[] bytes, int offset, int value) {
        U16.set(bytes, offset, (short) value);
    }

    static void u32(byte[] bytes, int offset, int value) {
        U32.set(bytes, offset, value);
    }

    static void u64(byte[] bytes, int offset, long value) {
        U64.set(bytes, offset, value);
    }

    static void writeHeader(byte[] bytes, int offset, long id, int flags, int count, int overflow) {
        u64(bytes, offset, id);
        u16(bytes, offset + 8, flags);
        u16(bytes, offset + 10, count);
        u32(bytes, offset + 12, overflow);
    }

    /** Returns the 64-bit FNV-1a hash of a byte range. */
    static long fnv1a(byte[] bytes, int from, int to) {
        long hash = 0xcbf29ce484222325L;
        for (int i = from; i < to; i++) hash = (hash ^ bytes[i] & 0xFF) * 0x100000001b3L;
        return hash;
    }
}
