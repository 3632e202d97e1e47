package io.quorate.engine.state.index;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.function.IntFunction;

/**
 * Abbreviated keys that speed up the search within a B+ tree node. For each of the node's sorted
 * keys, it stores the eight bytes after their common prefix as an unsigned number. A binary search
 * compares these contiguous numbers and usually dereferences only one key, which avoids a cache
 * miss per step.
 *
 * <p>Short keys are padded with zeros, so equal prefixes do not imply equal keys. Immutable.
 */
final class KeyPrefixes {
    static final KeyPrefixes EMPTY = new KeyPrefixes(0, new long[0]);

    private static final VarHandle BIG_ENDIAN_LONG =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private final int commonPrefixLength;
    private final long[] prefixes;

    private KeyPrefixes(int commonPrefixLength, long[] prefixes) {
        this.commonPrefixLength = commonPrefixLength;
        this.prefixes = prefixes;
    }

    static KeyPrefixes of(int count, IntFunction<byte[]> keys) {
        if (count == 0) return EMPTY;
        byte[] first = keys.apply(0);
        int mismatch = Arrays.mismatch(first, keys.apply(count - 1));
        int commonPrefixLength = mismatch < 0 ? first.length : mismatch;
        long[] prefixes = new long[count];
        for (int i = 0; i < count; i++) prefixes[i] = prefixOf(keys.apply(i), commonPrefixLength);
        return new KeyPrefixes(commonPrefixLength, prefixes);
    }

    /**
     * Compares a key with the node's common prefix. A negative result means that it precedes all
     * keys of the node, a positive one that it follows them, and 0 that it shares the prefix.
     *
     * @param nodeKey any key of the node
     */
    int compareToCommonPrefix(byte[] key, byte[] nodeKey) {
        return Arrays.compareUnsigned(
                key, 0, Math.min(key.length, commonPrefixLength), nodeKey, 0, commonPrefixLength);
    }

    long prefixOf(byte[] key) {
        return prefixOf(key, commonPrefixLength);
    }

    /**
     * Compares the i-th abbreviated key with {@code prefix}. A result of 0 means that the full keys
     * must be compared.
     */
    int compare(int i, long prefix) {
        return Long.compareUnsigned(prefixes[i], prefix);
    }

    /** Returns a copy with a key inserted. The key must share the common prefix. */
    KeyPrefixes insert(int index, byte[] key) {
        long[] copy = new long[prefixes.length + 1];
        System.arraycopy(prefixes, 0, copy, 0, index);
        copy[index] = prefixOf(key, commonPrefixLength);
        System.arraycopy(prefixes, index, copy, index + 1, prefixes.length - index);
        return new KeyPrefixes(commonPrefixLength, copy);
    }

    KeyPrefixes remove(int index) {
        long[] copy = new long[prefixes.length - 1];
        System.arraycopy(prefixes, 0, copy, 0, index);
        System.arraycopy(prefixes, index + 1, copy, index, copy.length - index);
        return new KeyPrefixes(commonPrefixLength, copy);
    }

    /** Returns eight bytes of a key, starting at {@code from} and padded with zeros. */
    static long prefixOf(byte[] key, int from) {
        if (key.length - from >= Long.BYTES) return (long) BIG_ENDIAN_LONG.get(key, from);
        long prefix = 0;
        for (int i = from; i < key.length; i++) {
            prefix |= (key[i] & 255L) << Byte.SIZE * (Long.BYTES - 1 - (i - from));
        }
        return prefix;
    }
}
