package io.quorate.engine.service.console.keys;

import java.util.Arrays;

/** Cuts parts out of values without splitting a UTF-8 character. */
final class Excerpts {
    private static final int MAX_CONTINUATION_BYTES = 3;

    private Excerpts() {}

    /** Returns about the bytes from {@code from} to {@code to}, which may lie outside the value. */
    static byte[] of(byte[] value, int from, int to) {
        return Arrays.copyOfRange(value, characterStart(value, from), characterStart(value, to));
    }

    private static int characterStart(byte[] value, int index) {
        if (index >= value.length) return value.length;
        int start = Math.max(0, index);
        int lowest = Math.max(0, start - MAX_CONTINUATION_BYTES);
        while (start > lowest && (value[start] & 0xc0) == 0x80) start--;
        return start;
    }
}
