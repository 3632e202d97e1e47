package io.quorate.engine.formats.bbolt;

import java.nio.ByteBuffer;
import java.security.MessageDigest;

/**
 * Counts the distinct keys in a large set, using 16 bytes per slot regardless of key length. Each
 * key is represented by the first 128 bits of its SHA-256 digest, in a hash table with open
 * addressing and linear probing.
 */
final class LiveKeyCounter {
    private static final int LONGS_PER_SLOT = 2;

    private final MessageDigest sha = BoltFile.sha256();
    private long[] table = new long[1 << 12];
    private int count;

    int count() {
        return count;
    }

    void add(byte[] key) {
        if (count * 2L >= table.length / LONGS_PER_SLOT) grow();
        ByteBuffer digest = ByteBuffer.wrap(sha.digest(key));
        if (insert(digest.getLong(), digest.getLong())) count++;
    }

    void remove(byte[] key) {
        ByteBuffer digest = ByteBuffer.wrap(sha.digest(key));
        int slot = findSlot(digest.getLong(), digest.getLong());
        if (isFree(slot)) return;
        count--;
        deleteSlot(slot);
    }

    private boolean insert(long high, long low) {
        // Two zero words mark a free slot; an all-zero digest is assumed never to occur.
        int slot = findSlot(high, low);
        if (!isFree(slot)) return false;
        table[slot] = high;
        table[slot + 1] = low;
        return true;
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

    private void grow() {
        long[] oldTable = table;
        table = new long[Math.multiplyExact(oldTable.length, 2)];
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
