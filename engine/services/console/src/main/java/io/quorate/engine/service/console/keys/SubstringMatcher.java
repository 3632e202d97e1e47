package io.quorate.engine.service.console.keys;

/**
 * Bytes to look for, without regard to the case of ASCII letters. The search is Knuth, Morris and
 * Pratt's, so no choice of text and value makes one step of a question long.
 */
final class SubstringMatcher {
    private final byte[] pattern;

    /** For each length of a match, the length that is left of it when the next byte differs. */
    private final int[] fallback;

    /**
     * @param text not empty
     */
    SubstringMatcher(byte[] text) {
        this.pattern = new byte[text.length];
        for (int i = 0; i < text.length; i++) pattern[i] = toLowerCase(text[i]);
        this.fallback = new int[text.length + 1];
        for (int i = 1; i < pattern.length; i++) fallback[i + 1] = extend(fallback[i], pattern[i]);
    }

    /** Where it first stands; -1 for nowhere. */
    int indexIn(byte[] data) {
        int matched = 0;
        for (int i = 0; i < data.length; i++) {
            matched = extend(matched, toLowerCase(data[i]));
            if (matched == pattern.length) return i + 1 - matched;
        }
        return -1;
    }

    private int extend(int matched, byte next) {
        while (matched > 0 && pattern[matched] != next) matched = fallback[matched];
        return pattern[matched] == next ? matched + 1 : 0;
    }

    private static byte toLowerCase(byte b) {
        return b >= 'A' && b <= 'Z' ? (byte) (b + 'a' - 'A') : b;
    }
}
