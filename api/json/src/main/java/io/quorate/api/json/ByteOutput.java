package io.quorate.api.json;

import java.util.Arrays;

/** A growable byte buffer for protobuf or JSON output. Not thread-safe. */
final class ByteOutput {
    /** The number of digits of 2^64 - 1. */
    private static final int MAX_LONG_DIGITS = 20;

    private byte[] bytes;
    private int length;

    ByteOutput(int initialCapacity) {
        this.bytes = new byte[Math.max(16, initialCapacity)];
    }

    int length() {
        return length;
    }

    void put(int b) {
        ensureCapacity(1);
        bytes[length++] = (byte) b;
    }

    void put(byte[] source) {
        put(source, 0, source.length);
    }

    void put(byte[] source, int from, int to) {
        int count = to - from;
        ensureCapacity(count);
        System.arraycopy(source, from, bytes, length, count);
        length += count;
    }

    /** Writes a base 128 varint, least significant group first. */
    void putVarint(long value) {
        ensureCapacity(10);
        long remaining = value;
        while ((remaining & ~0x7fL) != 0) {
            bytes[length++] = (byte) (remaining & 0x7f | 0x80);
            remaining >>>= 7;
        }
        bytes[length++] = (byte) remaining;
    }

    /** Inserts a varint length prefix before the bytes written since {@code start}. */
    void insertLengthPrefix(int start) {
        int count = length - start;
        int prefixBytes = (38 - Integer.numberOfLeadingZeros(count | 1)) / 7;
        ensureCapacity(prefixBytes);
        System.arraycopy(bytes, start, bytes, start + prefixBytes, count);
        length = start;
        putVarint(count);
        length += count;
    }

    void putDecimal(long value) {
        if (value < 0) {
            put('-');
        }
        // Math.abs(Long.MIN_VALUE) is correct when interpreted as unsigned.
        putUnsignedDecimal(Math.abs(value));
    }

    void putUnsignedDecimal(long value) {
        ensureCapacity(MAX_LONG_DIGITS);
        long remaining = value;
        int position = length + digitCount(value);
        length = position;
        if (remaining < 0) {
            long quotient = Long.divideUnsigned(remaining, 10);
            bytes[--position] = (byte) ('0' + remaining - quotient * 10);
            remaining = quotient;
        }
        do {
            bytes[--position] = (byte) ('0' + remaining % 10);
            remaining /= 10;
        } while (remaining != 0);
    }

    private static int digitCount(long unsignedValue) {
        if (unsignedValue < 0) {
            return Long.compareUnsigned(unsignedValue, -8_446_744_073_709_551_616L) < 0
                    ? MAX_LONG_DIGITS - 1
                    : MAX_LONG_DIGITS;
        }
        int count = 1;
        for (long remaining = unsignedValue; remaining >= 10; remaining /= 10) {
            count++;
        }
        return count;
    }

    private void ensureCapacity(int count) {
        if (bytes.length - length < count) {
            bytes = Arrays.copyOf(bytes, Math.max(2 * bytes.length, length + count));
        }
    }

    /** Returns the content, without copying if the buffer is exactly full. */
    byte[] toByteArray() {
        return length == bytes.length ? bytes : Arrays.copyOf(bytes, length);
    }

    /** Returns the content and empties the buffer. */
    byte[] take() {
        byte[] content = Arrays.copyOf(bytes, length);
        length = 0;
        return content;
    }
}
