package io.quorate.engine.state.index;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * Abbreviated keys that speed up the search within an inner node. A key's abbreviation is the eight
 * bytes that follow the common prefix of the node's keys, read as an unsigned number. A binary
 * search compares these contiguous numbers and usually dereferences only one key, which avoids a
 * cache miss per step.
 *
 * <p>Abbreviations are truncated or padded with zeros, so equal abbreviations do not imply equal
 * keys. Immutable.
 */
final class KeyPrefixes {
    private static final KeyPrefixes EMPTY = new KeyPrefixes(0, new long[0]);

    private static final VarHandle BIG_ENDIAN_LONG =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private final int commonPrefixLength;
    private final long[] abbreviatedKeys;

    private KeyPrefixes(int commonPrefixLength, long[] abbreviatedKeys) {
        this.commonPrefixLength = commonPrefixLength;
        this.abbreviatedKeys = abbreviatedKeys;
    }

    static KeyPrefixes of(byte[][] keys) {
        int count = keys.length;
        if (count == 0) return EMPTY;
        byte[] first = keys[0];
        int mismatch = Arrays.mismatch(first, keys[count - 1]);
        int commonPrefixLength = mismatch < 0 ? first.length : mismatch;
        long[] abbreviatedKeys = new long[count];
        for (int i = 0; i < count; i++) {
            abbreviatedKeys[i] = prefixOf(keys[i], commonPrefixLength);
        }
        return new KeyPrefixes(commonPrefixLength, abbreviatedKeys);
    }

    /**
     * Compares a key with the node's common prefix. The result is negative if the key precedes all
     * keys of the node, positive if it follows them, and 0 if it shares the prefix.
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
     * Compares the i-th abbreviated key with the given abbreviated key. A result of 0 means that
     * the full keys must be compared.
     */
    int compare(int i, long abbreviatedKey) {
        return Long.compareUnsigned(abbreviatedKeys[i], abbreviatedKey);
    }

    /** Returns eight bytes of a key, starting at {@code from} and padded with zeros. */
    private static long prefixOf(byte[] key, int from) {
        if (key.length - from >= Long.BYTES) return (long) BIG_ENDIAN_LONG.get(key, from);
        long abbreviatedKey = 0;
        for (int i = from; i < key.length; i++) {
            abbreviatedKey |= (key[i] & 255L) << Byte.SIZE * (Long.BYTES - 1 - (i - from));
        }
        return abbreviatedKey;
    }
}
