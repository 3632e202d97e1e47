package io.quorate.spi.toolkit;

import io.quorate.spi.plugin.Stable;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.StorageException;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.zip.CRC32C;

/**
 * Encodes the records of a {@link LogStore}. Every later release decodes them. Thread-safe.
 *
 * <p>A record starts with the byte 1, which is its format, and ends with the CRC32C of the bytes
 * before it. Numbers are big-endian, and have 8 bytes unless stated otherwise. In between are:
 *
 * <ul>
 *   <li>for an entry: its index, term, type (1 byte) and payload;
 *   <li>for a header: its sequence number, whether it has an identity (1 byte), the cluster ID and
 *       the member ID, the base index and term, the last index, the hard state's term, vote and
 *       commit index, and the first index and the term of each run of entries with one term.
 * </ul>
 */
@Stable(since = "1.2")
public final class LogCodec {
    private static final byte FORMAT = 1;
    private static final int ENTRY_FIELD_BYTES = 2 * Long.BYTES + 1;
    private static final int HEADER_FIELD_BYTES = 9 * Long.BYTES + 1;
    private static final int RUN_BYTES = 2 * Long.BYTES;

    private LogCodec() {}

    /** Returns 8 bytes whose unsigned lexicographic order is that of the non-negative indexes. */
    public static byte[] key(long index) {
        return ByteBuffer.allocate(Long.BYTES).putLong(index).array();
    }

    /** Returns the record of an entry, which is 22 bytes longer than its payload. */
    public static byte[] encode(LogEntry entry) {
        return seal(
                newRecord(ENTRY_FIELD_BYTES + entry.data().length)
                        .putLong(entry.index())
                        .putLong(entry.term())
                        .put((byte) entry.type())
                        .put(entry.data()));
    }

    /**
     * Decodes the record of an entry.
     *
     * @throws StorageException.CorruptionException if it is damaged
     */
    public static LogEntry decodeEntry(byte[] record) {
        ByteBuffer fields = verify(record, ENTRY_FIELD_BYTES);
        return new LogEntry(
                fields.getLong(),
                fields.getLong(),
                Byte.toUnsignedInt(fields.get()),
                Arrays.copyOfRange(record, fields.position(), fields.limit()));
    }

    /** Returns the record of a header: 78 bytes, and 16 for each term that its entries have. */
    public static byte[] encode(LogHeader header) {
        TermIndex terms = header.terms();
        LogIdentity identity = header.identity();
        ByteBuffer record =
                newRecord(HEADER_FIELD_BYTES + RUN_BYTES * terms.terms().length)
                        .putLong(header.sequence())
                        .put((byte) (identity == null ? 0 : 1))
                        .putLong(identity == null ? 0 : identity.clusterId())
                        .putLong(identity == null ? 0 : identity.memberId())
                        .putLong(header.base().index())
                        .putLong(header.base().term())
                        .putLong(header.lastIndex())
                        .putLong(header.hardState().term())
                        .putLong(header.hardState().vote())
                        .putLong(header.hardState().commit());
        for (int run = 0; run < terms.terms().length; run++) {
            record.putLong(terms.startIndexes()[run]).putLong(terms.terms()[run]);
        }
        return seal(record);
    }

    /**
     * Decodes the record of a header.
     *
     * @throws StorageException.CorruptionException if it is damaged
     */
    public static LogHeader decodeHeader(byte[] record) {
        ByteBuffer fields = verify(record, HEADER_FIELD_BYTES);
        long sequence = fields.getLong();
        boolean hasIdentity = fields.get() != 0;
        var identity = new LogIdentity(fields.getLong(), fields.getLong());
        var base = new LogPosition(fields.getLong(), fields.getLong());
        long lastIndex = fields.getLong();
        var hardState = new HardState(fields.getLong(), fields.getLong(), fields.getLong());
        int runs = fields.remaining() / RUN_BYTES;
        var terms = new TermIndex(new long[runs], new long[runs]);
        for (int run = 0; run < runs; run++) {
            terms.startIndexes()[run] = fields.getLong();
            terms.terms()[run] = fields.getLong();
        }
        return new LogHeader(
                hasIdentity ? identity : null, base, lastIndex, terms, hardState, sequence);
    }

    private static ByteBuffer newRecord(int fieldBytes) {
        return ByteBuffer.allocate(1 + fieldBytes + Integer.BYTES).put(FORMAT);
    }

    private static byte[] seal(ByteBuffer record) {
        return record.putInt(checksum(record.array())).array();
    }

    private static ByteBuffer verify(byte[] record, int minFieldBytes) {
        int end = record.length - Integer.BYTES;
        ByteBuffer bytes = ByteBuffer.wrap(record);
        if (end <= minFieldBytes || bytes.getInt(end) != checksum(record) || record[0] != FORMAT) {
            throw new StorageException.CorruptionException(
                    "a record of the Raft log is corrupt; restore the member from its peers or from a backup",
                    null);
        }
        return bytes.position(1).limit(end);
    }

    private static int checksum(byte[] record) {
        var crc = new CRC32C();
        crc.update(record, 0, record.length - Integer.BYTES);
        return (int) crc.getValue();
    }
}
