package io.quorate.engine.state.model;

import java.util.Arrays;
import java.util.Optional;

/**
 * The keys from one on and before another. The arrays are not to be changed.
 *
 * @param to the first key behind the span; null where it has no end
 */
public record KeySpan(byte[] from, byte[] to) {
    /** Every key. */
    public static final KeySpan ALL = new KeySpan(new byte[0], null);

    /** The keys that begin with some bytes. */
    public static KeySpan prefix(byte[] prefix) {
        int length = prefix.length;
        while (length > 0 && prefix[length - 1] == (byte) 0xff) length--;
        if (length == 0) return new KeySpan(prefix, null);
        byte[] end = Arrays.copyOf(prefix, length);
        end[length - 1]++;
        return new KeySpan(prefix, end);
    }

    /** One key alone. */
    public static KeySpan single(byte[] key) {
        return new KeySpan(key, Arrays.copyOf(key, key.length + 1));
    }

    /** Whether a key is one of them. */
    public boolean contains(byte[] key) {
        return Arrays.compareUnsigned(from, key) <= 0 && endsAfter(key);
    }

    /** Whether all keys of another span are among them. */
    public boolean contains(KeySpan other) {
        return contains(other.from) && (to == null || !other.endsAfter(to));
    }

    /** The keys that are in both; empty where there can be none. */
    public Optional<KeySpan> intersect(KeySpan other) {
        byte[] first = Arrays.compareUnsigned(from, other.from) < 0 ? other.from : from;
        byte[] end = to != null && other.endsAfter(to) ? to : other.to;
        return Optional.of(new KeySpan(first, end)).filter(span -> span.endsAfter(first));
    }

    private boolean endsAfter(byte[] key) {
        return to == null || Arrays.compareUnsigned(key, to) < 0;
    }
}
