package io.quorate.engine.formats.bbolt;

import io.quorate.api.common.Sha256;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.Arrays;

/**
 * Counts the distinct keys in a large set, using 16 bytes per slot regardless of key length. Each
 * key is represented by the first 128 bits of its SHA-256 digest, in a hash table with open
 * addressing and linear probing.
 *
 * <p>The table has a size limit. When it is full, the counter narrows the range of digests that it
 * tracks, and the caller repeats its operations for the remaining ranges; see {@link #nextPass}.
 */
final class LiveKeyCounter {
    private static final int LONGS_PER_SLOT = 2;

    private final MessageDigest sha = Sha256.newDigest();
    private final int maxTableLength;
    private long[] table = new long[1 << 12];

    // The range of this pass, inclusive, in the upper 63 bits of a digest.
    private long firstDigest;
    private long lastDigest = Long.MAX_VALUE;

    private int count;
    private long earlierPassesCount;

    /** Creates a counter whose table stays within {@code maxBytes}, or 32 KiB if that is more. */
    LiveKeyCounter(long maxBytes) {
        maxTableLength = Math.clamp(maxBytes / Long.BYTES, table.length, 1 << 30);
    }

    /** Returns the number of keys, which is complete once {@link #nextPass} has returned false. */
    long count() {
        return earlierPassesCount + count;
    }

    /** Ends a pass, and returns whether the caller must repeat all additions and removals. */
    boolean nextPass() {
        if (lastDigest == Long.MAX_VALUE) return false;
        long width = lastDigest - firstDigest;
        firstDigest = lastDigest + 1;
        lastDigest = firstDigest + Math.min(width, Long.MAX_VALUE - firstDigest);
        earlierPassesCount += count;
        count = 0;
        Arrays.fill(table, 0);
        return true;
    }

    void add(byte[] key) {
        if (count * 2L >= table.length / LONGS_PER_SLOT) makeRoom();
        ByteBuffer digest = ByteBuffer.wrap(sha.digest(key));
        insert(digest.getLong(), digest.getLong());
    }

    void remove(byte[] key) {
        ByteBuffer digest = ByteBuffer.wrap(sha.digest(key));
        int slot = findSlot(digest.getLong(), digest.getLong());
        if (isFree(slot)) return;
        count--;
        deleteSlot(slot);
    }

    private void insert(long high, long low) {
        if (high >>> 1 < firstDigest || high >>> 1 > lastDigest) return;
        // Two zero words mark a free slot; an all-zero digest is assumed never to occur.
        int slot = findSlot(high, low);
        if (!isFree(slot)) return;
        table[slot] = high;
        table[slot + 1] = low;
        count++;
    }

    /** Returns the slot that holds the digest, or the free slot where it belongs. */
    private int findSlot(long high, long low) {
        int slot = homeSlot(low);
        while (!isFree(slot) && (table[slot] != high || table[slot + 1] != low)) {
            slot = nextSlot(slot);
        }
        return slot;
    }

    /** Frees a slot with backward-shift deletion. */
    private void deleteSlot(int freedSlot) {
        int hole = freedSlot;
        for (int slot = nextSlot(hole); !isFree(slot); slot = nextSlot(slot)) {
            int home = homeSlot(table[slot + 1]);
            boolean staysInPlace =
                    hole <= slot ? hole < home && home <= slot : hole < home || home <= slot;
            if (staysInPlace) continue;
            table[hole] = table[slot];
            table[hole + 1] = table[slot + 1];
            hole = slot;
        }
        table[hole] = 0;
        table[hole + 1] = 0;
    }

    /** Doubles the table or, at its size limit, halves the range of digests. */
    private void makeRoom() {
        long[] oldTable = table;
        boolean canGrow = oldTable.length <= maxTableLength / 2;
        if (!canGrow) lastDigest = firstDigest + (lastDigest - firstDigest) / 2;
        table = new long[canGrow ? 2 * oldTable.length : oldTable.length];
        count = 0;
        for (int slot = 0; slot < oldTable.length; slot += LONGS_PER_SLOT) {
            if ((oldTable[slot] | oldTable[slot + 1]) != 0) {
                insert(oldTable[slot], oldTable[slot + 1]);
            }
        }
    }

    private boolean isFree(int slot) {
        return (table[slot] | table[slot + 1]) == 0;
    }

    private int homeSlot(long low) {
        return (int) low & table.length - LONGS_PER_SLOT;
    }

    private int nextSlot(int slot) {
        return slot + LONGS_PER_SLOT & table.length - 1;
    }
}
