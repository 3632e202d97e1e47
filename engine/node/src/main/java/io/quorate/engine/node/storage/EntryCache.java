package io.quorate.engine.node.storage;

import io.quorate.engine.raft.protocol.Entry;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Caches log entries from their append until they are applied, so that apply and replication do not
 * read recent entries back from disk. A growable ring buffer of consecutive entries, which evicts
 * the oldest when it exceeds its size limit. Not thread-safe.
 */
final class EntryCache {
    private static final int INITIAL_SLOTS = 1024;

    private final long maxCachedBytes;
    private long cachedBytes;
    private Entry[] slots = new Entry[INITIAL_SLOTS];
    private long firstIndex = 1;
    private long endIndex = 1;

    EntryCache(long maxCachedBytes) {
        this.maxCachedBytes = maxCachedBytes;
    }

    /** Appends entries, replacing cached entries from the first new index onward. */
    void append(List<Entry> entries) {
        long start = entries.getFirst().index();
        if (start < firstIndex || start > endIndex) {
            clear(start);
        }
        for (long index = start; index < endIndex; index++) {
            remove(index);
        }
        endIndex = start;
        for (Entry entry : entries) {
            if (endIndex - firstIndex == slots.length) {
                grow();
            }
            slots[slot(endIndex)] = entry;
            endIndex++;
            cachedBytes += entry.heapBytes();
        }
        while (cachedBytes > maxCachedBytes) {
            remove(firstIndex++);
        }
    }

    /** Empties the cache and sets the index of the next entry. */
    void reset(long nextIndex) {
        clear(nextIndex);
    }

    /** Evicts the entries up to and including the index. */
    void evictThrough(long index) {
        for (; firstIndex <= index && firstIndex < endIndex; firstIndex++) {
            remove(firstIndex);
        }
    }

    boolean contains(long index) {
        return index >= firstIndex && index < endIndex;
    }

    Entry get(long index) {
        return slots[slot(index)];
    }

    /**
     * Returns the entries {@code [low, high)}, limited to {@code maxBytes} of payload but at least
     * one. The whole range must be cached.
     */
    List<Entry> read(long low, long high, long maxBytes) {
        List<Entry> result = new ArrayList<>((int) (high - low));
        long bytes = 0;
        for (long index = low; index < high; index++) {
            Entry entry = get(index);
            bytes += entry.data().length;
            if (bytes > maxBytes && index > low) {
                break;
            }
            result.add(entry);
        }
        return result;
    }

    private void remove(long index) {
        cachedBytes -= get(index).heapBytes();
        slots[slot(index)] = null;
    }

    private void clear(long start) {
        cachedBytes = 0;
        Arrays.fill(slots, null);
        firstIndex = start;
        endIndex = start;
    }

    private void grow() {
        Entry[] newSlots = new Entry[slots.length * 2];
        for (long index = firstIndex; index < endIndex; index++) {
            newSlots[(int) (index & newSlots.length - 1)] = get(index);
        }
        slots = newSlots;
    }

    private int slot(long index) {
        return (int) (index & slots.length - 1);
    }
}
