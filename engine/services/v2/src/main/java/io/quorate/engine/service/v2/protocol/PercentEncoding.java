package io.quorate.engine.service.v2.protocol;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

/** Texts of URLs and forms, as Go reads them. */
public final class PercentEncoding {
    private static final String REPLACEMENT = "\ufffd";
    private static final String UNESCAPED_IN_PATHS = "-_.~$&+,/:;=@";

    private PercentEncoding() {}

    /**
     * A name or value of a form, in which a plus is a space.
     *
     * @throws KeyException for a percent sign that two hexadecimal digits do not follow
     */
    static String decodeForm(String encoded) {
        return decode(encoded, true);
    }

    /** A path, as {@link #decodeForm} but for the plus. */
    static String decodePath(String encoded) {
        return decode(encoded, false);
    }

    private static String decode(String encoded, boolean form) {
        return isPlain(encoded, form) ? encoded : decodeUtf8(bytes(encoded, form));
    }

    /** The bytes of a path, a character for each. */
    public static String pathBytes(String encoded) {
        return new String(bytes(encoded, false), StandardCharsets.ISO_8859_1);
    }

    /** A path from its bytes, as Go codes it. */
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

    /** Bytes with escapes for those outside of ASCII, as Go writes the target of a redirect. */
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

    /** Each byte that is not UTF-8 becomes a mark of its own. */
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
