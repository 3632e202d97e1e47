package io.quorate.engine.service.console.keys;

/**
 * ASCII case-insensitive substring search. Uses the Knuth-Morris-Pratt algorithm, so the time is
 * linear for any pattern and value.
 */
final class SubstringMatcher {
    private final byte[] pattern;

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
        this.pattern = new byte[text.length];
        for (int i = 0; i < text.length; i++) pattern[i] = toLowerCase(text[i]);
        this.fallback = new int[text.length + 1];
        for (int i = 1; i < pattern.length; i++) {
            fallback[i + 1] = extendMatch(fallback[i], pattern[i]);
        }
    }

    boolean isIn(byte[] data) {
        return indexIn(data) >= 0;
    }

    /** Returns the index of the first match, or -1. */
    int indexIn(byte[] data) {
        if (pattern.length == 0) return 0;
        int matched = 0;
        for (int i = 0; i < data.length; i++) {
            matched = extendMatch(matched, toLowerCase(data[i]));
            if (matched == pattern.length) return i + 1 - matched;
        }
        return -1;
    }

    private int extendMatch(int matched, byte next) {
        while (matched > 0 && pattern[matched] != next) matched = fallback[matched];
        return pattern[matched] == next ? matched + 1 : 0;
    }

    private static byte toLowerCase(byte b) {
        return b >= 'A' && b <= 'Z' ? (byte) (b + 'a' - 'A') : b;
    }
}
