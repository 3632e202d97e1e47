package io.quorate.engine.service.console.keys;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;

/**
 * Case-insensitive substring search in UTF-8 text, which may be mixed with binary data. Uses the
 * Knuth-Morris-Pratt algorithm, so the time is linear for any pattern and value.
 */
final class SubstringMatcher {
    /** Case-folded code points. */
    private final int[] pattern;

    /**
     * The KMP failure function: for each match length, the length to fall back to on a mismatch.
     */
    private final int[] fallback;

    /**
     * Creates a matcher.
     *
     * @param text the pattern; an empty one matches everything
     */
    SubstringMatcher(byte[] text) {
        this.pattern =
                new String(text, StandardCharsets.UTF_8)
                        .codePoints()
                        .map(SubstringMatcher::foldCase)
                        .toArray();
        this.fallback = new int[pattern.length + 1];
        for (int i = 1; i < pattern.length; i++) {
            fallback[i + 1] = extendMatch(fallback[i], pattern[i]);
        }
    }

    boolean isIn(byte[] data) {
        return pattern.length == 0 || charIndexIn(data) >= 0;
    }

    /** Returns the byte offset of the first match, or -1. */
    int indexIn(byte[] data) {
        int chars = charIndexIn(data);
        if (chars < 0) return -1;
        // Decoding stops when the text before the match has filled the buffer.
        ByteBuffer bytes = ByteBuffer.wrap(data);
        StandardCharsets.UTF_8
                .newDecoder()
                .onMalformedInput(CodingErrorAction.REPLACE)
                .decode(bytes, CharBuffer.allocate(chars), /* endOfInput= */ true);
        return bytes.position();
    }

    private int charIndexIn(byte[] data) {
        String text = new String(data, StandardCharsets.UTF_8);
        int end = 0;
        for (int matched = 0; matched < pattern.length; ) {
            if (end == text.length()) return -1;
            int codePoint = text.codePointAt(end);
            end += Character.charCount(codePoint);
            matched = extendMatch(matched, foldCase(codePoint));
        }
        return text.offsetByCodePoints(end, -pattern.length);
    }

    private int extendMatch(int matched, int next) {
        while (matched > 0 && pattern[matched] != next) matched = fallback[matched];
        return pattern[matched] == next ? matched + 1 : 0;
    }

    /** Folds like {@link String#equalsIgnoreCase}. */
    private static int foldCase(int codePoint) {
        return Character.toLowerCase(Character.toUpperCase(codePoint));
    }
}
