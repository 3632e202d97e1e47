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
    private static final String REPLACEMENT = "\ufffd";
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

    private static String decode(String encoded, boolean form) {
        return isPlain(encoded, form) ? encoded : decodeUtf8(bytes(encoded, form));
    }

    /** Decodes a path to its bytes, represented as one character each. */
    public static String pathBytes(String encoded) {
        return new String(bytes(encoded, false), StandardCharsets.ISO_8859_1);
    }

    /** Encodes the bytes of a path as Go does. */
    public static String encodePath(String bytes) {
        StringBuilder encoded = new StringBuilder(bytes.length());
        for (int i = 0; i < bytes.length(); i++) {
            char c = bytes.charAt(i);
            boolean plain =
                    c >= 'a' && c <= 'z'
                            || c >= 'A' && c <= 'Z'
                            || c >= '0' && c <= '9'
                            || UNESCAPED_IN_PATHS.indexOf(c) >= 0;
            if (plain) {
                encoded.append(c);
            } else {
                encoded.append('%').append(HexFormat.of().withUpperCase().toHexDigits((byte) c));
            }
        }
        return encoded.toString();
    }

    /** Escapes non-ASCII bytes, as Go does in the target of a redirect. */
    public static String escapeNonAscii(String bytes) {
        StringBuilder encoded = new StringBuilder(bytes.length());
        for (char c : bytes.toCharArray()) {
            encoded.append(c < 0x80 ? String.valueOf(c) : "%" + Integer.toHexString(c));
        }
        return encoded.toString();
    }

    private static byte[] bytes(String encoded, boolean form) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(encoded.length());
        for (int i = 0; i < encoded.length(); i++) {
            char c = encoded.charAt(i);
            if (c == '%') {
                bytes.write(hex(encoded, i));
                i += 2;
            } else {
                bytes.write(form && c == '+' ? ' ' : c);
            }
        }
        return bytes.toByteArray();
    }

    private static boolean isPlain(String encoded, boolean form) {
        for (int i = 0; i < encoded.length(); i++) {
            char c = encoded.charAt(i);
            if (c == '%' || form && c == '+' || c > '~') {
                return false;
            }
        }
        return true;
    }

    private static int hex(String encoded, int percent) {
        int end = Math.min(percent + 3, encoded.length());
        int high = end == percent + 3 ? Character.digit(encoded.charAt(percent + 1), 16) : -1;
        int low = end == percent + 3 ? Character.digit(encoded.charAt(percent + 2), 16) : -1;
        if (high < 0 || low < 0) {
            throw KeyException.request(
                    RequestError.INVALID_FORM,
                    "invalid URL escape \"" + encoded.substring(percent, end) + "\"");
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
                out.put(REPLACEMENT);
            }
        }
        return out.flip().toString();
    }
}
