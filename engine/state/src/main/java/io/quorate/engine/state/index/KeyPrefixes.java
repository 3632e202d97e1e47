package io.quorate.engine.state.index;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.function.IntFunction;

/**
 * The beginnings of the ordered keys in a node of the tree: how many bytes all have in common, and
 * the eight bytes of each behind those, as unsigned numbers. Most searches go by these, which lie
 * side by side, and look at one key in the end, instead of at one in a place of its own for each
 * step.
 *
 * <p>Keys that are shorter count as if zeros followed, so equal words say nothing about their keys.
 * Immutable.
 */
final class KeyPrefixes {
    static final KeyPrefixes EMPTY = new KeyPrefixes(0, new long[0]);

    private static final VarHandle BYTES =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private final int commonLength;
    private final long[] prefixes;

    private KeyPrefixes(int commonLength, long[] prefixes) {
        this.commonLength = commonLength;
        this.prefixes = prefixes;
    }

    static KeyPrefixes of(int count, IntFunction<byte[]> keys) {
        if (count == 0) return EMPTY;
        byte[] first = keys.apply(0);
        int mismatch = Arrays.mismatch(first, keys.apply(count - 1));
        int commonLength = mismatch < 0 ? first.length : mismatch;
        long[] prefixes = new long[count];
        for (int i = 0; i < count; i++) prefixes[i] = prefixOf(keys.apply(i), commonLength);
        return new KeyPrefixes(commonLength, prefixes);
    }

    /**
     * Where a key stands: before all keys of the node (negative), behind all (positive), or where
     * its word says (0).
     *
     * @param nodeKey a key of the node
     */
    int compareToCommonPrefix(byte[] key, byte[] nodeKey) {
        return Arrays.compareUnsigned(
                key, 0, Math.min(key.length, commonLength), nodeKey, 0, commonLength);
    }

    long prefixOf(byte[] key) {
        return prefixOf(key, commonLength);
    }

    /** How the key with the number {@code i} compares to one with that word; 0 when unknown. */
    int compare(int i, long prefix) {
        return Long.compareUnsigned(prefixes[i], prefix);
    }

    /** With a key more, for which {@link #compareToCommonPrefix} is 0. */
    KeyPrefixes insert(int index, byte[] key) {
        long[] copy = new long[prefixes.length + 1];
        System.arraycopy(prefixes, 0, copy, 0, index);
        copy[index] = prefixOf(key, commonLength);
        System.arraycopy(prefixes, index, copy, index + 1, prefixes.length - index);
        return new KeyPrefixes(commonLength, copy);
    }

    KeyPrefixes remove(int index) {
        long[] copy = new long[prefixes.length - 1];
        System.arraycopy(prefixes, 0, copy, 0, index);
        System.arraycopy(prefixes, index + 1, copy, index, copy.length - index);
        return new KeyPrefixes(commonLength, copy);
    }

    /** Eight bytes of a key from this one on, with zeros behind its end. */
    static long prefixOf(byte[] key, int from) {
        if (key.length - from >= Long.BYTES) return (long) BYTES.get(key, from);
        long prefix = 0;
        for (int i = from; i < key.length; i++) {
            prefix |= (key[i] & 255L) << Byte.SIZE * (Long.BYTES - 1 - (i - from));
        }
        return prefix;
    }
}
