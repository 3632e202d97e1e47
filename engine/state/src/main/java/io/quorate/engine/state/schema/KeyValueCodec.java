package io.quorate.engine.state.schema;

import static com.google.protobuf.CodedOutputStream.computeUInt64SizeNoTag;

import com.google.protobuf.ByteString;

import io.quorate.engine.state.index.IndexEntry;
import io.quorate.engine.state.model.KeyValue;
import io.quorate.engine.state.model.ZeroCopyBytes;
import io.quorate.spi.storage.StorageException;

import java.util.Arrays;

/**
 * A codec for {@code mvccpb.KeyValue} records (field numbers: key = 1, create_revision = 2,
 * mod_revision = 3, version = 4, value = 5, lease = 6). Its output is byte-for-byte what protobuf
 * writes.
 *
 * <p>An instance parses one record at a time and remembers the field offsets, so that callers copy
 * only the fields that they need. Not thread-safe.
 */
public final class KeyValueCodec {
    private static final byte[] EMPTY = new byte[0];

    private static final int KEY_TAG = 1 << 3 | 2;
    private static final int CREATE_REVISION_TAG = 2 << 3;
    private static final int MOD_REVISION_TAG = 3 << 3;
    private static final int VERSION_TAG = 4 << 3;
    private static final int VALUE_TAG = 5 << 3 | 2;
    private static final int LEASE_TAG = 6 << 3;

    /** Maximum size of a tag plus the varint that follows it. */
    private static final int MAX_FIELD_HEADER_BYTES = 20;

    private byte[] record = EMPTY;
    private int end;
    private int offset;
    private int keyStart;
    private int keyEnd;
    private int valueStart;
    private int valueEnd;
    private long createRevision;
    private long modRevision;
    private long version;
    private long lease;

    public static byte[] encode(
            byte[] key,
            long createRevision,
            long modRevision,
            long version,
            byte[] value,
            long lease) {
        return encode(key, createRevision, modRevision, version, ZeroCopyBytes.of(value), lease);
    }

    /** Encodes a record. The value may be a slice of a log entry, and is copied only once. */
    public static byte[] encode(
            byte[] key,
            long createRevision,
            long modRevision,
            long version,
            ByteString value,
            long lease) {
        int size =
                bytesFieldSize(key)
                        + varintFieldSize(createRevision)
                        + varintFieldSize(modRevision)
                        + varintFieldSize(version)
                        + (value.isEmpty() ? 0 : fieldSize(value.size()))
                        + varintFieldSize(lease);
        byte[] record = new byte[size];
        int offset = putBytesField(record, 0, KEY_TAG, key);
        offset = putVarintField(record, offset, CREATE_REVISION_TAG, createRevision);
        offset = putVarintField(record, offset, MOD_REVISION_TAG, modRevision);
        offset = putVarintField(record, offset, VERSION_TAG, version);
        if (!value.isEmpty()) {
            record[offset] = VALUE_TAG;
            offset = putVarint(record, offset + 1, value.size());
            value.copyTo(record, offset);
            offset += value.size();
        }
        putVarintField(record, offset, LEASE_TAG, lease);
        return record;
    }

    /** Encodes a key-value as its record. */
    public static byte[] encode(KeyValue kv) {
        return encode(
                kv.key(),
                kv.createRevision(),
                kv.modRevision(),
                kv.version(),
                kv.value(),
                kv.lease());
    }

    /** Encodes a tombstone, which contains only the key. */
    public static byte[] encodeTombstone(byte[] key) {
        return encode(key, 0, 0, 0, EMPTY, 0);
    }

    /** Returns the length of an entry's record with an empty value. */
    public static int sizeWithoutValue(IndexEntry entry) {
        return bytesFieldSize(entry.key)
                + varintFieldSize(entry.createRevision())
                + varintFieldSize(entry.mainRevision)
                + varintFieldSize(entry.version())
                + varintFieldSize(entry.lease());
    }

    /** Returns the tag and the length of a length-delimited field with a number from 1 to 15. */
    public static byte[] fieldHeader(int fieldNumber, long length) {
        byte[] header = new byte[1 + computeUInt64SizeNoTag(length)];
        header[0] = (byte) (fieldNumber << 3 | 2);
        putVarint(header, 1, length);
        return header;
    }

    /** Returns the size of a length-delimited field, including its {@link #fieldHeader}. */
    public static int fieldSize(int length) {
        return 1 + computeUInt64SizeNoTag(length) + length;
    }

    /** Returns the length of the value of a put, which follows from the length of its record. */
    public static int valueBytes(IndexEntry entry) {
        int fieldBytes =
                entry.recordBytes()
                        - bytesFieldSize(entry.key)
                        - varintFieldSize(entry.createRevision())
                        - varintFieldSize(entry.mainRevision)
                        - varintFieldSize(entry.version())
                        - varintFieldSize(entry.lease());
        int length = fieldBytes;
        while (length > 0 && fieldSize(length) > fieldBytes) length--;
        return length;
    }

    public static KeyValue decode(byte[] record) {
        return new KeyValueCodec().read(record).keyValue();
    }

    /** Like {@link #decode(byte[])}, but reuses the index entry's key instead of copying it. */
    public static KeyValue decode(IndexEntry entry, byte[] record) {
        KeyValueCodec codec = new KeyValueCodec().read(record);
        return new KeyValue(
                entry.key,
                entry.createRevision(),
                entry.mainRevision,
                entry.version(),
                codec.value(),
                codec.lease);
    }

    /**
     * Parses a record, skipping unknown fields.
     *
     * @throws StorageException.CorruptionException if the record is malformed
     */
    public KeyValueCodec read(byte[] bytes) {
        reset(bytes, bytes.length);
        readFields();
        return this;
    }

    /**
     * Parses all fields except the value from the first and last bytes of a record.
     *
     * @param prefix the first bytes of the record; may be overwritten
     * @param suffix the last bytes of the record, aligned to the end of the array
     * @param length the length of the whole record
     * @return false if the whole record is needed
     * @throws StorageException.CorruptionException if the record is malformed
     */
    public boolean readPrefixAndSuffix(byte[] prefix, byte[] suffix, int length) {
        reset(prefix, length);
        if (length <= prefix.length) {
            readFields();
            return true;
        }
        while (offset <= prefix.length - MAX_FIELD_HEADER_BYTES) {
            readField((int) readVarint());
            if (valueEnd > prefix.length - MAX_FIELD_HEADER_BYTES) return readAfterValue(suffix);
        }
        return false;
    }

    /** Copies the bytes that follow the value over the start of the value, and parses them. */
    private boolean readAfterValue(byte[] suffix) {
        int trailingBytes = end - valueEnd;
        if (trailingBytes > suffix.length || trailingBytes > record.length - valueStart) {
            return false;
        }
        System.arraycopy(suffix, suffix.length - trailingBytes, record, valueStart, trailingBytes);
        offset = valueEnd = valueStart;
        end = valueStart + trailingBytes;
        readFields();
        return true;
    }

    private void reset(byte[] bytes, int length) {
        record = bytes;
        end = length;
        offset = keyStart = keyEnd = valueStart = valueEnd = 0;
        createRevision = modRevision = version = lease = 0;
    }

    private void readFields() {
        try {
            while (offset < end) readField((int) readVarint());
        } catch (ArrayIndexOutOfBoundsException e) {
            throw malformedRecordException();
        }
        if (offset > end) throw malformedRecordException();
    }

    private void readField(int tag) {
        switch (tag) {
            case KEY_TAG -> {
                keyEnd = readBytesFieldEnd();
                keyStart = offset;
                offset = keyEnd;
            }
            case VALUE_TAG -> {
                valueEnd = readBytesFieldEnd();
                valueStart = offset;
                offset = valueEnd;
            }
            case CREATE_REVISION_TAG -> createRevision = readVarint();
            case MOD_REVISION_TAG -> modRevision = readVarint();
            case VERSION_TAG -> version = readVarint();
            case LEASE_TAG -> lease = readVarint();
            default -> skipUnknownField(tag & 7);
        }
    }

    private void skipUnknownField(int wireType) {
        switch (wireType) {
            case 0 -> readVarint();
            case 1 -> offset += 8;
            case 2 -> offset = readBytesFieldEnd();
            case 5 -> offset += 4;
            default -> throw malformedRecordException();
        }
        if (offset > end) throw malformedRecordException();
    }

    /**
     * Reads the length of a bytes field and returns the field's exclusive end offset. Leaves {@code
     * offset} at the first byte of the field's content.
     */
    private int readBytesFieldEnd() {
        long length = readVarint();
        if (length < 0 || length > end - offset) throw malformedRecordException();
        return offset + (int) length;
    }

    private long readVarint() {
        long number = 0;
        for (int shift = 0; shift < 64; shift += 7) {
            byte next = record[offset++];
            number |= (long) (next & 0x7f) << shift;
            if (next >= 0) return number;
        }
        throw malformedRecordException();
    }

    private static StorageException malformedRecordException() {
        return Keyspaces.corruption("keyspace key: a record is not an mvccpb.KeyValue");
    }

    public long createRevision() {
        return createRevision;
    }

    public long version() {
        return version;
    }

    public long lease() {
        return lease;
    }

    public byte[] key() {
        return Arrays.copyOfRange(record, keyStart, keyEnd);
    }

    byte[] value() {
        return valueStart == valueEnd ? EMPTY : Arrays.copyOfRange(record, valueStart, valueEnd);
    }

    public int compareValue(byte[] other) {
        return Arrays.compareUnsigned(record, valueStart, valueEnd, other, 0, other.length);
    }

    private KeyValue keyValue() {
        return new KeyValue(key(), createRevision, modRevision, version, value(), lease);
    }

    private static int bytesFieldSize(byte[] bytes) {
        return bytes.length == 0 ? 0 : 1 + computeUInt64SizeNoTag(bytes.length) + bytes.length;
    }

    private static int varintFieldSize(long number) {
        return number == 0 ? 0 : 1 + computeUInt64SizeNoTag(number);
    }

    private static int putBytesField(byte[] record, int offset, int tag, byte[] bytes) {
        if (bytes.length == 0) return offset;
        record[offset] = (byte) tag;
        int start = putVarint(record, offset + 1, bytes.length);
        System.arraycopy(bytes, 0, record, start, bytes.length);
        return start + bytes.length;
    }

    private static int putVarintField(byte[] record, int offset, int tag, long number) {
        if (number == 0) return offset;
        record[offset] = (byte) tag;
        return putVarint(record, offset + 1, number);
    }

    private static int putVarint(byte[] record, int offset, long number) {
        while ((number & ~0x7fL) != 0) {
            record[offset++] = (byte) (number | 0x80);
            number >>>= 7;
        }
        record[offset++] = (byte) number;
        return offset;
    }
}
