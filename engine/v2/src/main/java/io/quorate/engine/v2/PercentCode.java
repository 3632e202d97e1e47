package io.quorate.engine.v2;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

/** Texts of URLs and forms, as Go reads them. */
final class PercentCode {
    private static final String REPLACEMENT = "\ufffd";
    private static final String PLAIN_IN_PATHS = "-_.~$&+,/:;=@";

    private PercentCode() {}

    /**
     * A name or value of a form, in which a plus is a space.
     *
     * @throws KeyFailure for a percent sign that two hexadecimal digits do not follow
     */
    static String decodeForm(String coded) {
        return decode(coded, true);
    }

    /** A path, as {@link #decodeForm} but for the plus. */
    static String decodePath(String coded) {
        return decode(coded, false);
    }

    private static String decode(String coded, boolean form) {
        return isPlain(coded, form) ? coded : text(bytes(coded, form));
    }

    /** The bytes of a path, a character for each. */
    static String pathBytes(String coded) {
        return new String(bytes(coded, false), StandardCharsets.ISO_8859_1);
    }

    /** A path from its bytes, as Go codes it. */
    static String encodePath(String bytes) {
        StringBuilder coded = new StringBuilder(bytes.length());
        for (int i = 0; i < bytes.length(); i++) {
            char c = bytes.charAt(i);
            boolean plain =
                    c >= 'a' && c <= 'z'
                            || c >= 'A' && c <= 'Z'
                            || c >= '0' && c <= '9'
                            || PLAIN_IN_PATHS.indexOf(c) >= 0;
            if (plain) {
                coded.append(c);
            } else {
                coded.append('%').append(HexFormat.of().withUpperCase().toHexDigits((byte) c));
            }
        }
        return coded.toString();
    }

    /** Bytes with escapes for those outside of ASCII, as Go writes the target of a redirect. */
    static String ascii(String bytes) {
        StringBuilder coded = new StringBuilder(bytes.length());
        for (char c : bytes.toCharArray()) {
            coded.append(c < 0x80 ? String.valueOf(c) : "%" + Integer.toHexString(c));
        }
        return coded.toString();
    }

    private static byte[] bytes(String coded, boolean form) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(coded.length());
        for (int i = 0; i < coded.length(); i++) {
            char c = coded.charAt(i);
            if (c == '%') {
                bytes.write(hex(coded, i));
                i += 2;
            } else {
                bytes.write(form && c == '+' ? ' ' : c);
            }
        }
        return bytes.toByteArray();
    }

    private static boolean isPlain(String coded, boolean form) {
        for (int i = 0; i < coded.length(); i++) {
            char c = coded.charAt(i);
            if (c == '%' || form && c == '+' || c > '~') {
                return false;
            }
        }
        return true;
    }

    private static int hex(String coded, int percent) {
        int end = Math.min(percent + 3, coded.length());
        int high = end == percent + 3 ? Character.digit(coded.charAt(percent + 1), 16) : -1;
        int low = end == percent + 3 ? Character.digit(coded.charAt(percent + 2), 16) : -1;
        if (high < 0 || low < 0) {
            throw KeyFailure.request(
                    RequestError.INVALID_FORM,
                    "invalid URL escape \"" + coded.substring(percent, end) + "\"");
        }
        return high << 4 | low;
    }

    /** Each byte that is not UTF-8 becomes a mark of its own. */
    private static String text(byte[] bytes) {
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
