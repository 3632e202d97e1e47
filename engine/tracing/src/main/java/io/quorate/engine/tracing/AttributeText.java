package io.quorate.engine.tracing;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.util.HexFormat;

/** Converts keys and messages to attribute values of bounded length. */
final class AttributeText {
    /** The maximum length of a value in UTF-16 code units, without the ellipsis. */
    static final int MAX_CHARS = 256;

    private static final String ELLIPSIS = "...";

    private AttributeText() {}

    /**
     * Decodes a key as UTF-8, with {@code \xNN} for each invalid byte. A collector rejects a whole
     * batch if one string in it is invalid. The time taken does not depend on the key's length.
     */
    static String of(byte[] key) {
        CharsetDecoder decoder = UTF_8.newDecoder();
        ByteBuffer in = ByteBuffer.wrap(key);
        CharBuffer out = CharBuffer.allocate((int) Math.min(MAX_CHARS, 4L * key.length));
        while (decoder.decode(in, out, true).isError() && out.remaining() >= 4) {
            out.put("\\x").put(HexFormat.of().toHexDigits(in.get()));
        }
        return out.flip() + (in.hasRemaining() ? ELLIPSIS : "");
    }

    /** Truncates a string, without splitting a surrogate pair. */
    static String of(String text) {
        if (text.length() <= MAX_CHARS) return text;
        int end = Character.isHighSurrogate(text.charAt(MAX_CHARS - 1)) ? MAX_CHARS - 1 : MAX_CHARS;
        return text.substring(0, end) + ELLIPSIS;
    }
}
