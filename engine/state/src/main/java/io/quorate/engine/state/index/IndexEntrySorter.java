package io.quorate.engine.state.index;

import java.util.Arrays;
import java.util.Comparator;

/**
 * A stable sort of index entries by key, optimized for millions of entries.
 *
 * <p>A comparison sort would be dominated by cache misses, because each key is a separate heap
 * object. Instead, the eight bytes after the keys' common prefix are packed into a {@code long}
 * array, with each entry's position in the low bits, and that array is sorted. Runs with equal
 * values are then sorted recursively by their following bytes.
 */
public final class IndexEntrySorter {
    /** Ranges up to this size fit in the CPU cache, and are sorted by comparing keys. */
    private static final int COMPARISON_SORT_THRESHOLD = 32;

    /**
     * Recursion limit, after which keys are compared directly. Keys that differ only in trailing
     * zeros reach it.
     */
    private static final int MAX_RECURSION_DEPTH = 16;

    private static final Comparator<IndexEntry> BY_KEY =
            (a, b) -> Arrays.compareUnsigned(a.key, b.key);

    private IndexEntrySorter() {}

    public static void sort(IndexEntry[] entries, int count) {
        sort(entries, 0, count, 1);
    }

    private static void sort(IndexEntry[] entries, int from, int to, int depth) {
        int count = to - from;
        if (count <= COMPARISON_SORT_THRESHOLD || depth > MAX_RECURSION_DEPTH) {
            Arrays.sort(entries, from, to, BY_KEY);
            return;
        }
        int prefixLength = commonPrefixLength(entries, from, to);
        if (prefixLength == Integer.MAX_VALUE) return; // all entries have the same key
        long indexMask = Long.highestOneBit(count) * 2 - 1;
        long[] sortKeys = new long[count];
        for (int i = 0; i < count; i++) {
            long keyPrefix = KeyPrefixes.prefixOf(entries[from + i].key, prefixLength);
            // Flip the sign bit for unsigned order.
            sortKeys[i] = (keyPrefix & ~indexMask | i) ^ Long.MIN_VALUE;
        }
        Arrays.parallelSort(sortKeys);
        IndexEntry[] unsorted = Arrays.copyOfRange(entries, from, to);
        for (int i = 0; i < count; i++) {
            entries[from + i] = unsorted[(int) (sortKeys[i] & indexMask)];
        }
        int runStart = 0;
        for (int i = 1; i <= count; i++) {
            if (i < count && (sortKeys[i] | indexMask) == (sortKeys[runStart] | indexMask)) {
                continue;
            }
            if (i - runStart > 1) sort(entries, from + runStart, from + i, depth + 1);
            runStart = i;
        }
    }

    /**
     * Returns the length of the keys' common prefix, or {@link Integer#MAX_VALUE} if all keys are
     * equal.
     */
    private static int commonPrefixLength(IndexEntry[] entries, int from, int to) {
        byte[] first = entries[from].key;
        int prefixLength = Integer.MAX_VALUE;
        for (int i = from + 1; i < to; i++) {
            int mismatch = Arrays.mismatch(first, entries[i].key);
            if (mismatch >= 0 && mismatch < prefixLength) prefixLength = mismatch;
        }
        return prefixLength;
    }
}
