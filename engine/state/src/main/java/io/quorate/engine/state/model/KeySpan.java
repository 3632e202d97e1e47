package io.quorate.engine.state.model;

import org.jspecify.annotations.Nullable;

import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;

/**
 * A half-open interval of keys. The arrays must not be modified.
 *
 * @param from the inclusive lower bound
 * @param to the exclusive upper bound, or null if there is none
 */
public record KeySpan(byte[] from, byte @Nullable [] to) {
    /** The span of all keys. */
    public static final KeySpan ALL = new KeySpan(new byte[0], null);

    /** Returns the span of all keys with the given prefix. */
    public static KeySpan prefix(byte[] prefix) {
        int length = prefix.length;
        while (length > 0 && prefix[length - 1] == (byte) 0xff) length--;
        if (length == 0) return new KeySpan(prefix, null);
        byte[] end = Arrays.copyOf(prefix, length);
        end[length - 1]++;
        return new KeySpan(prefix, end);
    }

    /** Returns the {@code range_end} of etcd's API for all keys with the given prefix. */
    public static byte[] prefixEnd(byte[] prefix) {
        return Objects.requireNonNullElse(prefix(prefix).to, new byte[] {0});
    }

    /** Returns the span that contains only the given key. */
    public static KeySpan single(byte[] key) {
        return new KeySpan(key, Arrays.copyOf(key, key.length + 1));
    }

    /** Returns whether this span contains a key. */
    public boolean contains(byte[] key) {
        return Arrays.compareUnsigned(from, key) <= 0 && endsAfter(key);
    }

    /** Returns whether this span contains all keys of another span. */
    public boolean contains(KeySpan other) {
        return contains(other.from) && (to == null || !other.endsAfter(to));
    }

    /** Returns the intersection with another span, or empty if they are disjoint. */
    public Optional<KeySpan> intersect(KeySpan other) {
        byte[] first = Arrays.compareUnsigned(from, other.from) < 0 ? other.from : from;
        byte[] end = to != null && other.endsAfter(to) ? to : other.to;
        return Optional.of(new KeySpan(first, end)).filter(span -> span.endsAfter(first));
    }

    private boolean endsAfter(byte[] key) {
        return to == null || Arrays.compareUnsigned(key, to) < 0;
    }
}
