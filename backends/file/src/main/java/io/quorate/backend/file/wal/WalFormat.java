package io.quorate.backend.file.wal;

import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogIdentity;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * The WAL record format. Records are big-endian and aligned to 8 bytes:
 *
 * <pre>
 *  0 length  u32  payload length, greater than 0
 *  4 crc     u32  CRC32C of the file offset (u32), the length, bytes 8..31 and the payload
 *  8 segment u64  segment ID, which invalidates stale records in a recycled file
 * 16 group   u62  group number, followed by two flags:
 *                 bit 1: last record of its group; bit 0: last record of its batch
 * 24 index   u64  log index of an entry, otherwise 0
 * 32 payload      byte 0 is the record kind. An entry has its type at 1, its term at 8
 *                 and its data at 16. Other records have u64 values from 8 onward.
 * </pre>
 *
 * <p>A <em>batch</em> is the records of one append call, and is atomic. A <em>group</em> is the
 * batches that share one write and one fsync. Group g+1 is written only after the fsync of group g
 * has returned.
 *
 * <p>This gives the recovery rule, which has been model-checked. After the first invalid record of
 * group g, intact records of g may follow, because their sectors can survive a power loss
 * independently. An intact record of a later group proves that the invalid bytes had been synced,
 * so they are corruption and not a torn write.
 */
final class WalFormat {
    static final int HEADER_BYTES = 32;
    static final int ENTRY_PREFIX_BYTES = 16;

    /** The offset in a record from which all bytes are checksummed. */
    static final int CHECKSUMMED_OFFSET = 8;

    private static final int MAX_CONTROL_VALUES = 12;

    // Record kinds.
    static final byte ENTRY = 1;
    static final byte HARD_STATE = 2;
    static final byte IDENTITY = 3;

    /** Compaction up to an entry. The values are its index and term. */
    static final byte BASE = 4;

    /** Discards all entries. The values are the new base index and term. */
    static final byte RESET = 5;

    /**
     * The first record of a segment. It holds the state needed to read the segment without its
     * predecessors.
     */
    static final byte SEGMENT_HEADER = 6;

    /**
     * Skips ahead to this record's group number, which invalidates the remains of a torn or failed
     * group.
     */
    static final byte RESUME = 7;

    private WalFormat() {}

    /** Returns the on-disk size of a record with the given payload size. */
    static long recordBytes(long payloadBytes) {
        return HEADER_BYTES + (payloadBytes + 7 & ~7L);
    }

    static int controlBytes(int valueCount) {
        return (int) recordBytes(8L + 8L * valueCount);
    }

    /** Size of a {@link #SEGMENT_HEADER} record. */
    static final int SEGMENT_HEADER_BYTES = controlBytes(11);

    /**
     * The content of a segment's header record.
     *
     * @param previousId the ID of the previous segment, or 0 if there is none
     * @param previousEnd the offset after the last record of the previous segment
     * @param lastIndex the index of the last entry before this segment
     * @param identity null if the log is not initialized yet
     */
    record SegmentHeader(
            long previousId,
            long previousEnd,
            long lastIndex,
            @Nullable LogIdentity identity,
            HardState hardState,
            long baseIndex,
            long baseTerm) {
        long[] toValues() {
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

        static SegmentHeader read(ByteBuffer file, int recordOffset) {
            long[] values = WalFormat.readValues(file, recordOffset, 11);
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

    /** Writes an entry record at the buffer's position and advances the position. */
    static void putEntry(
            ByteBuffer buffer,
            long fileOffset,
            long segmentId,
            long groupField,
            long index,
            long term,
            int type,
            byte[] data) {
        int start = buffer.position();
        int length = ENTRY_PREFIX_BYTES + data.length;
        buffer.putInt(length).putInt(0).putLong(segmentId).putLong(groupField).putLong(index);
        buffer.put(ENTRY).put((byte) type).putShort((short) 0).putInt(0).putLong(term).put(data);
        padAndChecksum(buffer, start, fileOffset, length);
    }

    /** Writes a control record at the buffer's position and advances the position. */
    static void putControl(
            ByteBuffer buffer,
            long fileOffset,
            long segmentId,
            long groupField,
            byte kind,
            long... values) {
        if (values.length > MAX_CONTROL_VALUES) {
            throw new IllegalArgumentException("too many values");
        }
        int start = buffer.position();
        int length = 8 + 8 * values.length;
        buffer.putInt(length).putInt(0).putLong(segmentId).putLong(groupField).putLong(0);
        buffer.putLong((long) kind << 56);
        for (long value : values) buffer.putLong(value);
        padAndChecksum(buffer, start, fileOffset, length);
    }

    static long groupField(long groupNumber, boolean endOfGroup, boolean endOfBatch) {
        return groupNumber << 2 | (endOfGroup ? 2 : 0) | (endOfBatch ? 1 : 0);
    }

    private static void padAndChecksum(ByteBuffer buffer, int start, long fileOffset, int length) {
        while ((buffer.position() & 7) != (start & 7)) buffer.put((byte) 0);
        writeChecksum(buffer, start, fileOffset, length);
    }

    /**
     * Writes the length and checksum of the record at {@code start}. The first eight bytes
     * temporarily hold the file offset and length, so that the input of {@link #crc} is contiguous
     * and needs one update call. Feeding them byte by byte took a third of the encoding time.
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
     * Returns whether a complete record with a valid checksum and the given segment ID starts at
     * {@code offset}.
     *
     * @param buffer part of a segment file
     * @param fileOffset the position of the record in that file
     */
    static boolean isIntact(ByteBuffer buffer, int offset, long fileOffset, long segmentId) {
        return hasPlausibleHeader(buffer, offset, buffer.limit() - offset, segmentId)
                && crc(buffer, offset, fileOffset, buffer.getInt(offset))
                        == storedCrc(buffer, offset);
    }

    /** Returns whether a header has the given segment ID, and a length that fits the space. */
    static boolean hasPlausibleHeader(
            ByteBuffer buffer, int offset, int availableBytes, long segmentId) {
        if (availableBytes < HEADER_BYTES || buffer.getLong(offset + 8) != segmentId) return false;
        int length = buffer.getInt(offset);
        return length >= 8 && length <= availableBytes - HEADER_BYTES;
    }

    static int storedCrc(ByteBuffer buffer, int offset) {
        return buffer.getInt(offset + 4);
    }

    /**
     * Returns whether an intact record has the payload that its kind requires, with log indexes in
     * range.
     */
    static boolean isWellFormed(ByteBuffer buffer, int offset) {
        int valueCount = buffer.getInt(offset) / Long.BYTES - 1;
        return switch (kind(buffer, offset)) {
            case ENTRY -> dataLength(buffer, offset) >= 0;
            case HARD_STATE -> valueCount >= 3;
            case IDENTITY -> valueCount >= 2;
            case BASE, RESET -> valueCount >= 2 && isValidIndex(readValues(buffer, offset, 1)[0]);
            case SEGMENT_HEADER ->
                    valueCount >= 11
                            && isValidIndex(SegmentHeader.read(buffer, offset).lastIndex());
            default -> true;
        };
    }

    private static boolean isValidIndex(long index) {
        return index >= 0 && index < Long.MAX_VALUE;
    }

    /** Sets the end-of-group flag of the record at {@code offset} and updates its checksum. */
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

    static long[] readValues(ByteBuffer buffer, int offset, int count) {
        long[] values = new long[count];
        for (int i = 0; i < count; i++) {
            values[i] = buffer.getLong(offset + HEADER_BYTES + 8 + 8 * i);
        }
        return values;
    }

    private static int crc(ByteBuffer buffer, int offset, long fileOffset, int length) {
        CRC32C crc = startCrc(fileOffset, length);
        ByteBuffer checksummedBytes = buffer.duplicate();
        checksummedBytes
                .limit(offset + HEADER_BYTES + length)
                .position(offset + CHECKSUMMED_OFFSET);
        crc.update(checksummedBytes);
        return (int) crc.getValue();
    }

    /** Starts a record's checksum, which continues at {@link #CHECKSUMMED_OFFSET}. */
    static CRC32C startCrc(long fileOffset, int length) {
        CRC32C crc = new CRC32C();
        updateCrc(crc, (int) fileOffset);
        updateCrc(crc, length);
        return crc;
    }

    private static void updateCrc(CRC32C crc, int value) {
        crc.update(value >>> 24);
        crc.update(value >>> 16);
        crc.update(value >>> 8);
        crc.update(value);
    }
}
