package io.quorate.api.http.hpack;

import io.quorate.api.http.http2.frame.Http2ConnectionException;
import io.quorate.api.http.http2.frame.Http2ErrorCode;

import java.nio.charset.StandardCharsets;

/**
 * Decodes HPACK header blocks (RFC 7541), with a limit on the decoded size.
 *
 * <p>A 16 KiB block can refer to a 4 KiB table entry sixteen thousand times (an "HPACK bomb").
 * Fields beyond the limit are still decoded, to keep the table in sync with the peer's, but are
 * discarded, and {@link ReceivedHeaders#isTooLarge()} then returns true.
 *
 * <p>Confined to the reader thread.
 */
public final class HpackDecoder {
    private static final int FIELD_OVERHEAD = 32;
    private static final byte[] EMPTY = {};

    private final HpackHeaderTable table;
    private final int maxListBytes;

    private byte[] block = EMPTY;
    private int position;
    private int end;

    /**
     * Creates a decoder.
     *
     * @param tableBytes the advertised SETTINGS_HEADER_TABLE_SIZE
     * @param maxListBytes the maximum size of a decoded list: names and values, plus 32 bytes per
     *     field
     */
    public HpackDecoder(int tableBytes, int maxListBytes) {
        this.table = new HpackHeaderTable(tableBytes);
        this.maxListBytes = maxListBytes;
    }

    /**
     * Decodes a complete header block.
     *
     * @throws Http2ConnectionException COMPRESSION_ERROR if the block is malformed. This is fatal
     *     to the connection, because the tables are out of sync
     */
    public ReceivedHeaders decode(byte[] bytes, int offset, int length)
            throws Http2ConnectionException {
        block = bytes;
        position = offset;
        end = offset + length;
        try {
            return decodeFields();
        } finally {
            block = EMPTY;
        }
    }

    private ReceivedHeaders decodeFields() throws Http2ConnectionException {
        ReceivedHeaders headers = new ReceivedHeaders();
        long listBytes = 0;
        boolean fieldSeen = false;
        while (position < end) {
            int firstByte = block[position] & 255;
            if ((firstByte & 0xe0) == 0x20) {
                if (fieldSeen) {
                    throw malformed("table size update after a field");
                }
                table.resize(readInteger(5));
                continue;
            }
            fieldSeen = true;
            listBytes += decodeField(firstByte, headers, listBytes);
        }
        return headers;
    }

    /** Returns the size of the dynamic table, as defined in RFC 7541 §4.1. */
    public int tableBytes() {
        return table.sizeBytes();
    }

    /** Frees the dynamic table after the last header block of the connection. */
    public void clearTable() {
        table.evictTo(0);
    }

    /** Decodes one field and returns its contribution to the list size. */
    private long decodeField(int firstByte, ReceivedHeaders headers, long listBytes)
            throws Http2ConnectionException {
        String name;
        String value;
        if ((firstByte & 0x80) != 0) {
            long index = readInteger(7);
            name = table.name(index);
            value = table.value(index);
        } else {
            boolean addToTable = (firstByte & 0x40) != 0;
            long index = readInteger(addToTable ? 6 : 4);
            name = index == 0 ? readString() : table.name(index);
            value = readString();
            if (addToTable && !table.add(name, value)) {
                headers.markTableOverflow();
            }
        }
        long size = name.length() + value.length() + FIELD_OVERHEAD;
        if (listBytes + size > maxListBytes) {
            headers.markTooLarge();
        } else {
            headers.add(name, value);
            headers.listBytes((int) (listBytes + size));
        }
        return size;
    }

    private long readInteger(int prefixBits) throws Http2ConnectionException {
        int mask = (1 << prefixBits) - 1;
        long value = readByte() & mask;
        if (value < mask) {
            return value;
        }
        for (int shift = 0; shift <= 28; shift += 7) {
            int b = readByte();
            value += (long) (b & 127) << shift;
            if (b < 128) {
                return value;
            }
        }
        throw malformed("integer too large");
    }

    private String readString() throws Http2ConnectionException {
        if (position >= end) {
            throw malformed("truncated");
        }
        boolean huffmanEncoded = (block[position] & 0x80) != 0;
        long length = readInteger(7);
        if (length > end - position) {
            throw malformed("truncated");
        }
        int start = position;
        position += (int) length;
        if (!huffmanEncoded) {
            return new String(block, start, (int) length, StandardCharsets.ISO_8859_1);
        }
        byte[] decoded = new byte[(int) length * 8 / 5 + 1];
        int decodedLength = HuffmanDecoder.decode(block, start, (int) length, decoded);
        return new String(decoded, 0, decodedLength, StandardCharsets.ISO_8859_1);
    }

    private int readByte() throws Http2ConnectionException {
        if (position >= end) {
            throw malformed("truncated");
        }
        return block[position++] & 255;
    }

    private static Http2ConnectionException malformed(String detail) {
        return new Http2ConnectionException(
                Http2ErrorCode.COMPRESSION_ERROR, "header block: " + detail);
    }
}
