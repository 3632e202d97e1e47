package io.quorate.engine.console;

/**
 * Bytes to look for, without regard to the case of ASCII letters. The search is Knuth, Morris and
 * Pratt's, so no choice of text and value makes one step of a question long.
 */
final class Needle {
    private final byte[] bytes;

    /** For each length of a match, the length that is left of it when the next byte differs. */
    private final int[] fallback;

    /**
     * @param text not empty
     */
    Needle(byte[] text) {
        this.bytes = new byte[text.length];
        for (int i = 0; i < text.length; i++) bytes[i] = lower(text[i]);
        this.fallback = new int[text.length + 1];
        for (int i = 1; i < bytes.length; i++) fallback[i + 1] = extend(fallback[i], bytes[i]);
    }

    /** Where it first stands; -1 for nowhere. */
    int in(byte[] hay) {
        int matched = 0;
        for (int i = 0; i < hay.length; i++) {
            matched = extend(matched, lower(hay[i]));
            if (matched == bytes.length) return i + 1 - matched;
        }
        return -1;
    }

    private int extend(int matched, byte next) {
        while (matched > 0 && bytes[matched] != next) matched = fallback[matched];
        return bytes[matched] == next ? matched + 1 : 0;
    }

    private static byte lower(byte b) {
        return b >= 'A' && b <= 'Z' ? (byte) (b + 'a' - 'A') : b;
    }
}
