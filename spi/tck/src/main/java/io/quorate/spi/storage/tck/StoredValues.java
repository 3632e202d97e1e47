package io.quorate.spi.storage.tck;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** Finds distinctive values in files of an unknown format, so that tests can corrupt them. */
final class StoredValues {
    /** The maximum distance between a payload and the other fields of its record. */
    private static final int HEADER_BYTES = 64;

    private StoredValues() {}

    /** Returns an offset in each copy of a random value of at least 16 bytes. */
    static List<Integer> findBytes(byte[] file, byte[] value) {
        List<Integer> offsets = new ArrayList<>();
        // Search for both ends, because a page boundary may split one.
        offsets.addAll(find(file, new String(value, 0, 8, ISO_8859_1), 0));
        offsets.addAll(find(file, new String(value, value.length - 8, 8, ISO_8859_1), 0));
        return offsets;
    }

    /**
     * Returns the offset of the least significant byte in each copy of a number above 2^32 that is
     * big-endian, little-endian, a protobuf varint or decimal text.
     */
    static List<Integer> findNumber(byte[] file, long number) {
        String bigEndian =
                new String(ByteBuffer.allocate(4).putInt((int) number).array(), ISO_8859_1);
        StringBuilder varint = new StringBuilder();
        for (int i = 0; i < 4; i++) varint.append((char) (((number >> (7 * i)) & 0x7f) | 0x80));
        String decimal = Long.toString(number);
        List<Integer> offsets = new ArrayList<>(find(file, bigEndian, 3));
        offsets.addAll(find(file, new StringBuilder(bigEndian).reverse().toString(), 0));
        offsets.addAll(find(file, varint.toString(), 0));
        offsets.addAll(find(file, decimal, decimal.length() - 1));
        return offsets;
    }

    /** Returns the offsets near a random payload at which a file has the given byte. */
    static List<Integer> findByteNear(byte[] file, int value, byte[] payload) {
        List<Integer> offsets = new ArrayList<>();
        for (int anchor : findBytes(file, payload)) {
            int end = Math.min(file.length, anchor + HEADER_BYTES);
            for (int at = Math.max(0, anchor - HEADER_BYTES); at < end; at++) {
                if (file[at] == (byte) value) offsets.add(at);
            }
        }
        return offsets;
    }

    private static List<Integer> find(byte[] file, String pattern, int offsetInPattern) {
        String content = new String(file, ISO_8859_1);
        List<Integer> offsets = new ArrayList<>();
        for (int at = content.indexOf(pattern); at >= 0; at = content.indexOf(pattern, at + 1)) {
            offsets.add(at + offsetInPattern);
        }
        return offsets;
    }
}
