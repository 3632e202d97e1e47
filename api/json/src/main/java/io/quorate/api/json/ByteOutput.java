package io.quorate.api.json;

import java.util.Arrays;

/** Bytes that are being written: of the wire form or of JSON. Not thread-safe. */
final class ByteOutput {
    /** Digits of 2^64 - 1. */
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

    /** Seven bits to a byte, the lowest first. */
    void putVarint(long value) {
        ensureCapacity(10);
        long remaining = value;
        while ((remaining & ~0x7fL) != 0) {
            bytes[length++] = (byte) (remaining & 0x7f | 0x80);
            remaining >>>= 7;
        }
        bytes[length++] = (byte) remaining;
    }

    /** Puts, before what was written since {@code start}, how many bytes that are. */
    void insertLength(int start) {
        int count = length - start;
        int width = (38 - Integer.numberOfLeadingZeros(count | 1)) / 7;
        ensureCapacity(width);
        System.arraycopy(bytes, start, bytes, start + width, count);
        length = start;
        putVarint(count);
        length += count;
    }

    void putDecimal(long value) {
        if (value < 0) {
            put('-');
        }
        // The absolute value of the smallest one is right as an unsigned number.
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

    private static int digitCount(long unsigned) {
        if (unsigned < 0) {
            return Long.compareUnsigned(unsigned, -8_446_744_073_709_551_616L) < 0
                    ? MAX_LONG_DIGITS - 1
                    : MAX_LONG_DIGITS;
        }
        int count = 1;
        for (long remaining = unsigned; remaining >= 10; remaining /= 10) {
            count++;
        }
        return count;
    }

    private void ensureCapacity(int count) {
        if (bytes.length - length < count) {
            bytes = Arrays.copyOf(bytes, Math.max(2 * bytes.length, length + count));
        }
    }

    /** All of it; the array itself when it is full. */
    byte[] toByteArray() {
        return length == bytes.length ? bytes : Arrays.copyOf(bytes, length);
    }
}
