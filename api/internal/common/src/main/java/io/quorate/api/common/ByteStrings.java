package io.quorate.api.common;

import java.nio.charset.StandardCharsets;

/**
 * Byte strings: the tools keep keys, values, arguments and output as Strings that hold one byte in
 * each character (ISO-8859-1). Like Go's strings they carry any bytes unharmed, whatever the locale
 * says, from the command line to the server and back to the terminal.
 */
public final class ByteStrings {
    private ByteStrings() {}

    /** The byte string of these bytes. */
    public static String of(byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }

    /** The byte string of an ordinary text, in UTF-8. */
    public static String encodeUtf8(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (text.charAt(i) >= 0x80) return of(text.getBytes(StandardCharsets.UTF_8));
        }
        return text;
    }

    /** The bytes that a byte string holds. */
    public static byte[] toArray(String bytes) {
        return bytes.getBytes(StandardCharsets.ISO_8859_1);
    }

    /** The ordinary text whose UTF-8 a byte string holds; what is no UTF-8 becomes U+FFFD. */
    public static String decodeUtf8(String bytes) {
        return new String(toArray(bytes), StandardCharsets.UTF_8);
    }

    /** The length in bytes, 1 to 4, of the character at {@code offset}; 0 where no valid one is. */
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

    /** How many characters of UTF-8 a byte string has; a byte that is none counts as one. */
    public static int countCharacters(String bytes) {
        int count = 0;
        for (int offset = 0; offset < bytes.length(); count++) {
            offset += Math.max(1, characterLength(bytes, offset));
        }
        return count;
    }
}
