package io.quorate.api.common;

import java.nio.charset.StandardCharsets;

/**
 * Utilities for byte strings: strings that hold one byte per character (ISO-8859-1). The
 * command-line tools use them for keys, values, arguments and output. Like Go's strings, they
 * preserve arbitrary bytes from the command line to the server and back, regardless of the locale.
 */
public final class Latin1Strings {
    private Latin1Strings() {}

    /** Returns the byte string of the given bytes. */
    public static String of(byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }

    /** Returns the UTF-8 encoding of a Unicode string, as a byte string. */
    public static String encodeUtf8(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (text.charAt(i) >= 0x80) return of(text.getBytes(StandardCharsets.UTF_8));
        }
        return text;
    }

    /** Returns the bytes of a byte string. */
    public static byte[] toArray(String bytes) {
        return bytes.getBytes(StandardCharsets.ISO_8859_1);
    }

    /** Decodes a byte string as UTF-8. Invalid sequences become U+FFFD. */
    public static String decodeUtf8(String bytes) {
        return new String(toArray(bytes), StandardCharsets.UTF_8);
    }

    /**
     * Returns the length of the UTF-8 sequence at an offset, 1 to 4 bytes, or 0 if it is invalid.
     */
    static int utf8SequenceLength(String bytes, int offset) {
        int firstByte = bytes.charAt(offset);
        if (firstByte < 0x80) return 1;
        int length = firstByte >= 0xf0 && firstByte < 0xf5 ? 4 : firstByte >= 0xe0 ? 3 : 2;
        if (firstByte < 0xc2 || firstByte >= 0xf5 || offset + length > bytes.length()) return 0;
        for (int i = 1; i < length; i++) {
            if ((bytes.charAt(offset + i) & 0xc0) != 0x80 || bytes.charAt(offset + i) > 0xff) {
                return 0;
            }
        }
        int secondByte = bytes.charAt(offset + 1);
        boolean overlong =
                firstByte == 0xe0 && secondByte < 0xa0 || firstByte == 0xf0 && secondByte < 0x90;
        boolean outOfRange =
                firstByte == 0xed && secondByte >= 0xa0 || firstByte == 0xf4 && secondByte >= 0x90;
        return overlong || outOfRange ? 0 : length;
    }

    /** Counts the UTF-8 characters in a byte string. Each invalid byte counts as one character. */
    public static int countCharacters(String bytes) {
        int count = 0;
        for (int offset = 0; offset < bytes.length(); count++) {
            offset += Math.max(1, utf8SequenceLength(bytes, offset));
        }
        return count;
    }
}
