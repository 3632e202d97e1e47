package io.quorate.backend.file.wal;

import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogIdentity;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * Records of a log segment, big-endian, each starting at a multiple of 8:
 *
 * <pre>
 *  0 length  u32  bytes of payload, above 0
 *  4 crc     u32  CRC32C of offset in the file (u32), length, bytes 8..31, payload
 *  8 segment u64  id of the segment: bytes that a recycled file kept from before do not match
 * 16 group   u62  number of the force that the record waited for, and two flags:
 *                 bit 1 last record of its group, bit 0 last record of its unit
 * 24 index   u64  index of an entry, else 0
 * 32 payload      byte 0 is the kind; an entry has its type in byte 1, its term at 8, data at 16;
 *                 the others hold long values from 8 on
 * </pre>
 *
 * A <em>unit</em> is what one append call gave: all or nothing. A <em>group</em> is the units that
 * one write and one force carried; group g+1 is written only after the force of g came back. Hence
 * the rule of recovery, checked by a model: behind the first bad record of group g only records of
 * g may be whole (their sectors happened to survive a power cut); a whole record of a later group
 * proves that the bad bytes had once been forced, so they are damage, not a torn write.
 */
final class WalFormat {
    static final int HEADER_BYTES = 32;
    static final int ENTRY_PREFIX_BYTES = 16;
    private static final int MAX_LONGS = 12;

    // Kinds of records.
    static final byte ENTRY = 1;
    static final byte HARD_STATE = 2;
    static final byte IDENTITY = 3;

    /** All entries up to here may be forgotten: index, term. */
    static final byte BASE = 4;

    /** The log is empty and starts after: index, term. */
    static final byte RESET = 5;

    /** First record of a segment: what must be known without the segments before. */
    static final byte SEGMENT_HEADER = 6;

    /** Group numbers jump to this record's: what was torn or refused before is void. */
    static final byte RESUME = 7;

    private WalFormat() {}

    /** Bytes that a record with this payload takes in the file. */
    static long recordBytes(long payloadBytes) {
        return HEADER_BYTES + (payloadBytes + 7 & ~7L);
    }

    static int controlBytes(int longs) {
        return (int) recordBytes(8L + 8L * longs);
    }

    /** Bytes of a {@link #SEGMENT_HEADER} record. */
    static final int SEGMENT_HEADER_BYTES = controlBytes(11);

    /**
     * What the first record of a segment says.
     *
     * @param previousId the segment before, 0 for none
     * @param previousEnd offset in it after its last record
     * @param lastIndex index of the last entry before this segment
     * @param identity null before it is given
     */
    record SegmentHeader(
            long previousId,
            long previousEnd,
            long lastIndex,
            LogIdentity identity,
            HardState hardState,
            long baseIndex,
            long baseTerm) {
        long[] longs() {
            return new long[] {
                previousId,
                previousEnd,
                lastIndex,
                identity == null ? 0 : 1,
                identity == null ? 0 : identity.clusterId(),
                identity == null ? 0 : identity.memberId(),
                hardState.term(),
                hardState.vote(),
                hardState.commit(),
                baseIndex,
                baseTerm
            };
        }

        static SegmentHeader read(ByteBuffer file, int record) {
            long[] values = WalFormat.longs(file, record, 11);
            return new SegmentHeader(
                    values[0],
                    values[1],
                    values[2],
                    values[3] == 0 ? null : new LogIdentity(values[4], values[5]),
                    new HardState(values[6], values[7], values[8]),
                    values[9],
                    values[10]);
        }
    }

    /** Writes an entry at the buffer's position, which advances. */
    static void putEntry(
            ByteBuffer buffer,
            long fileOffset,
            long segmentId,
            long group,
            long index,
            long term,
            int type,
            byte[] data) {
        int start = buffer.position();
        int length = ENTRY_PREFIX_BYTES + data.length;
        buffer.putInt(length).putInt(0).putLong(segmentId).putLong(group).putLong(index);
        buffer.put(ENTRY).put((byte) type).putShort((short) 0).putInt(0).putLong(term).put(data);
        padAndChecksum(buffer, start, fileOffset, length);
    }

    /** Writes a record of long values at the buffer's position, which advances. */
    static void putControl(
            ByteBuffer buffer,
            long fileOffset,
            long segmentId,
            long group,
            byte kind,
            long... values) {
        if (values.length > MAX_LONGS) throw new IllegalArgumentException("too many values");
        int start = buffer.position();
        int length = 8 + 8 * values.length;
        buffer.putInt(length).putInt(0).putLong(segmentId).putLong(group).putLong(0);
        buffer.putLong((long) kind << 56);
        for (long value : values) buffer.putLong(value);
        padAndChecksum(buffer, start, fileOffset, length);
    }

    static long groupField(long number, boolean endOfGroup, boolean endOfBatch) {
        return number << 2 | (endOfGroup ? 2 : 0) | (endOfBatch ? 1 : 0);
    }

    private static void padAndChecksum(ByteBuffer buffer, int start, long fileOffset, int length) {
        while ((buffer.position() & 7) != (start & 7)) buffer.put((byte) 0);
        writeChecksum(buffer, start, fileOffset, length);
    }

    /**
     * Writes length and checksum of the record at {@code start}. What {@link #crc} covers stands in
     * a row for a moment, and is summed in one go: adding the first eight bytes one by one took a
     * third of the time to encode an entry.
     */
    private static void writeChecksum(ByteBuffer buffer, int start, long fileOffset, int length) {
        int position = buffer.position();
        int limit = buffer.limit();
        buffer.putInt(start, (int) fileOffset).putInt(start + 4, length);
        CRC32C crc = new CRC32C();
        crc.update(buffer.limit(start + HEADER_BYTES + length).position(start));
        buffer.putInt(start, length).putInt(start + 4, (int) crc.getValue());
        buffer.limit(limit).position(position);
    }

    /**
     * Whether a whole record of this segment starts here.
     *
     * @param buffer bytes of the file; the record is at {@code offset}
     * @param fileOffset where in the file that is
     */
    static boolean isIntact(ByteBuffer buffer, int offset, long fileOffset, long segmentId) {
        if (buffer.limit() - offset < HEADER_BYTES || buffer.getLong(offset + 8) != segmentId) {
            return false;
        }
        int length = buffer.getInt(offset);
        if (length < 8 || length > buffer.limit() - offset - HEADER_BYTES) return false;
        return crc(buffer, offset, fileOffset, length) == buffer.getInt(offset + 4);
    }

    /** Whether a whole record has the payload that its kind needs, with log indexes in range. */
    static boolean isWellFormed(ByteBuffer buffer, int offset) {
        int longs = buffer.getInt(offset) / Long.BYTES - 1;
        return switch (kind(buffer, offset)) {
            case ENTRY -> dataLength(buffer, offset) >= 0;
            case HARD_STATE -> longs >= 3;
            case IDENTITY -> longs >= 2;
            case BASE, RESET -> longs >= 2 && isIndex(longs(buffer, offset, 1)[0]);
            case SEGMENT_HEADER ->
                    longs >= 11 && isIndex(SegmentHeader.read(buffer, offset).lastIndex());
            default -> true;
        };
    }

    private static boolean isIndex(long number) {
        return number >= 0 && number < Long.MAX_VALUE;
    }

    /** Says of the record at {@code offset} that it is the last of its group. */
    static void markEndOfGroup(ByteBuffer buffer, int offset, long fileOffset) {
        buffer.putLong(offset + 16, buffer.getLong(offset + 16) | 2);
        writeChecksum(buffer, offset, fileOffset, buffer.getInt(offset));
    }

    static long groupNumber(ByteBuffer buffer, int offset) {
        return buffer.getLong(offset + 16) >>> 2;
    }

    static boolean isEndOfGroup(ByteBuffer buffer, int offset) {
        return (buffer.getLong(offset + 16) & 2) != 0;
    }

    static boolean isEndOfBatch(ByteBuffer buffer, int offset) {
        return (buffer.getLong(offset + 16) & 1) != 0;
    }

    static long index(ByteBuffer buffer, int offset) {
        return buffer.getLong(offset + 24);
    }

    static byte kind(ByteBuffer buffer, int offset) {
        return buffer.get(offset + HEADER_BYTES);
    }

    static int entryType(ByteBuffer buffer, int offset) {
        return Byte.toUnsignedInt(buffer.get(offset + HEADER_BYTES + 1));
    }

    static long entryTerm(ByteBuffer buffer, int offset) {
        return buffer.getLong(offset + HEADER_BYTES + 8);
    }

    static int dataLength(ByteBuffer buffer, int offset) {
        return buffer.getInt(offset) - ENTRY_PREFIX_BYTES;
    }

    static byte[] data(ByteBuffer buffer, int offset) {
        byte[] data = new byte[dataLength(buffer, offset)];
        buffer.get(offset + HEADER_BYTES + ENTRY_PREFIX_BYTES, data);
        return data;
    }

    static long[] longs(ByteBuffer buffer, int offset, int count) {
        long[] values = new long[count];
        for (int i = 0; i < count; i++) {
            values[i] = buffer.getLong(offset + HEADER_BYTES + 8 + 8 * i);
        }
        return values;
    }

    private static int crc(ByteBuffer buffer, int offset, long fileOffset, int length) {
        CRC32C crc = new CRC32C();
        update(crc, (int) fileOffset);
        update(crc, length);
        ByteBuffer covered = buffer.duplicate();
        covered.limit(offset + HEADER_BYTES + length).position(offset + 8);
        crc.update(covered);
        return (int) crc.getValue();
    }

    private static void update(CRC32C crc, int value) {
        crc.update(value >>> 24);
        crc.update(value >>> 16);
        crc.update(value >>> 8);
        crc.update(value);
    }
}
