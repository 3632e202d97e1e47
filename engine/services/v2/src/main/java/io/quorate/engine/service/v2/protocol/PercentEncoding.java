package io.quorate.engine.service.v2.protocol;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

/** Percent-encodes and decodes URLs and forms as Go does. */
public final class PercentEncoding {
    private static final String REPLACEMENT_CHARACTER = "\ufffd";
    private static final String UNESCAPED_IN_PATHS = "-_.~$&+,/:;=@";

    private PercentEncoding() {}

    /**
     * Decodes a form name or value, in which a plus sign stands for a space.
     *
     * @throws KeyException if a percent sign is not followed by two hexadecimal digits
     */
    static String decodeForm(String encoded) {
        return decode(encoded, true);
    }

    /** Decodes a path like {@link #decodeForm}, but keeps plus signs. */
    static String decodePath(String encoded) {
        return decode(encoded, false);
    }

    private static String decode(String encoded, boolean isForm) {
        return needsNoDecoding(encoded, isForm)
                ? encoded
                : decodeUtf8(decodeToBytes(encoded, isForm));
    }

    /** Decodes a path to an ISO-8859-1 string, in which each character represents one byte. */
    public static String decodePathToLatin1(String encoded) {
        return new String(decodeToBytes(encoded, false), StandardCharsets.ISO_8859_1);
    }

    /** Percent-encodes a path as Go does. Each character of the argument represents one byte. */
    public static String encodePath(String latin1Path) {
        StringBuilder encoded = new StringBuilder(latin1Path.length());
        for (int i = 0; i < latin1Path.length(); i++) {
            char c = latin1Path.charAt(i);
            boolean unescaped =
                    c >= 'a' && c <= 'z'
                            || c >= 'A' && c <= 'Z'
                            || c >= '0' && c <= '9'
                            || UNESCAPED_IN_PATHS.indexOf(c) >= 0;
            if (unescaped) {
                encoded.append(c);
            } else {
                encoded.append('%').append(HexFormat.of().withUpperCase().toHexDigits((byte) c));
            }
        }
        return encoded.toString();
    }

    /** Escapes non-ASCII bytes, as Go does in the target of a redirect. */
    public static String escapeNonAscii(String latin1Text) {
        StringBuilder encoded = new StringBuilder(latin1Text.length());
        for (char c : latin1Text.toCharArray()) {
            encoded.append(c < 0x80 ? String.valueOf(c) : "%" + Integer.toHexString(c));
        }
        return encoded.toString();
    }

    private static byte[] decodeToBytes(String encoded, boolean isForm) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(encoded.length());
        for (int i = 0; i < encoded.length(); i++) {
            char c = encoded.charAt(i);
            if (c == '%') {
                bytes.write(parseEscape(encoded, i));
                i += 2;
            } else {
                bytes.write(isForm && c == '+' ? ' ' : c);
            }
        }
        return bytes.toByteArray();
    }

    private static boolean needsNoDecoding(String encoded, boolean isForm) {
        for (int i = 0; i < encoded.length(); i++) {
            char c = encoded.charAt(i);
            if (c == '%' || isForm && c == '+' || c > '~') {
                return false;
            }
        }
        return true;
    }

    private static int parseEscape(String encoded, int percentIndex) {
        int end = Math.min(percentIndex + 3, encoded.length());
        int high =
                end == percentIndex + 3
                        ? Character.digit(encoded.charAt(percentIndex + 1), 16)
                        : -1;
        int low =
                end == percentIndex + 3
                        ? Character.digit(encoded.charAt(percentIndex + 2), 16)
                        : -1;
        if (high < 0 || low < 0) {
            throw KeyException.ofRequestError(
                    RequestError.INVALID_FORM,
                    "invalid URL escape \"" + encoded.substring(percentIndex, end) + "\"");
        }
        return high << 4 | low;
    }

    /** Decodes UTF-8, replacing each invalid byte with its own U+FFFD. */
    private static String decodeUtf8(byte[] bytes) {
        CharsetDecoder decoder = StandardCharsets.UTF_8.newDecoder();
        ByteBuffer in = ByteBuffer.wrap(bytes);
        CharBuffer out = CharBuffer.allocate(bytes.length + 1);
        for (CoderResult result = decoder.decode(in, out, true);
                result.isError();
                result = decoder.decode(in, out, true)) {
            for (int i = 0; i < result.length(); i++) {
                in.get();
                out.put(REPLACEMENT_CHARACTER);
            }
        }
        return out.flip().toString();
    }
}
