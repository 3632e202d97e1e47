package io.quorate.engine.state.index;

import java.util.Arrays;
import java.util.Comparator;

/**
 * Sorts versions by their keys; those of one key stay in the order in which they come.
 *
 * <p>To compare keys of millions of entries is to wait for memory: each is in a place of its own.
 * So their next eight bytes behind what they all begin with are put side by side, with the place of
 * each in the lowest bits, and these numbers are sorted. What they cannot tell apart is sorted
 * again by what follows.
 */
public final class IndexEntrySorter {
    /** So few share a cache; they are compared key by key. */
    private static final int COMPARISON_SORT_THRESHOLD = 32;

    /** What is alike for longer is compared too; keys that differ in zeros at their end are. */
    private static final int MAX_ROUNDS = 16;

    private static final Comparator<IndexEntry> BY_KEY =
            (a, b) -> Arrays.compareUnsigned(a.key, b.key);

    private IndexEntrySorter() {}

    public static void sort(IndexEntry[] entries, int count) {
        sort(entries, 0, count, 1);
    }

    private static void sort(IndexEntry[] entries, int from, int to, int round) {
        int count = to - from;
        if (count <= COMPARISON_SORT_THRESHOLD || round > MAX_ROUNDS) {
            Arrays.sort(entries, from, to, BY_KEY);
            return;
        }
        int prefix = commonPrefix(entries, from, to);
        if (prefix == Integer.MAX_VALUE) return; // versions of one key
        long indexMask = Long.highestOneBit(count) * 2 - 1;
        long[] words = new long[count];
        for (int i = 0; i < count; i++) {
            long word = KeyPrefixes.prefixOf(entries[from + i].key, prefix);
            words[i] = (word & ~indexMask | i) ^ Long.MIN_VALUE; // sorted as unsigned
        }
        Arrays.parallelSort(words);
        IndexEntry[] unsorted = Arrays.copyOfRange(entries, from, to);
        for (int i = 0; i < count; i++) entries[from + i] = unsorted[(int) (words[i] & indexMask)];
        int runStart = 0;
        for (int i = 1; i <= count; i++) {
            if (i < count && (words[i] | indexMask) == (words[runStart] | indexMask)) continue;
            if (i - runStart > 1) sort(entries, from + runStart, from + i, round + 1);
            runStart = i;
        }
    }

    /** Bytes that all keys begin with alike; MAX_VALUE when there is one key only. */
    private static int commonPrefix(IndexEntry[] entries, int from, int to) {
        byte[] first = entries[from].key;
        int prefix = Integer.MAX_VALUE;
        for (int i = from + 1; i < to; i++) {
            int mismatch = Arrays.mismatch(first, entries[i].key);
            if (mismatch >= 0 && mismatch < prefix) prefix = mismatch;
        }
        return prefix;
    }
}
