package io.quorate.api.common;

import java.nio.charset.StandardCharsets;

/**
 * Utilities for byte strings: strings that hold one byte per character (ISO-8859-1). The
 * command-line tools use them for keys, values, arguments and output. Like Go's strings, they
 * preserve arbitrary bytes from the command line to the server and back, regardless of the locale.
 */
public final class ByteStrings {
    private ByteStrings() {}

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
    static int characterLength(String bytes, int offset) {
        int first = bytes.charAt(offset);
        if (first < 0x80) return 1;
        int length = first >= 0xf0 && first < 0xf5 ? 4 : first >= 0xe0 ? 3 : 2;
        if (first < 0xc2 || first >= 0xf5 || offset + length > bytes.length()) return 0;
        for (int i = 1; i < length; i++) {
            if ((bytes.charAt(offset + i) & 0xc0) != 0x80 || bytes.charAt(offset + i) > 0xff) {
                return 0;
            }
        }
        int second = bytes.charAt(offset + 1);
        boolean overlong = first == 0xe0 && second < 0xa0 || first == 0xf0 && second < 0x90;
        boolean outOfRange = first == 0xed && second >= 0xa0 || first == 0xf4 && second >= 0x90;
        return overlong || outOfRange ? 0 : length;
    }

    /** Counts the UTF-8 characters in a byte string. Each invalid byte counts as one character. */
    public static int countCharacters(String bytes) {
        int count = 0;
        for (int offset = 0; offset < bytes.length(); count++) {
            offset += Math.max(1, characterLength(bytes, offset));
        }
        return count;
    }
}
