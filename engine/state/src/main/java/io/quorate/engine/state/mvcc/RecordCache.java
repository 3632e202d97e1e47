package io.quorate.engine.state.mvcc;

import io.quorate.engine.state.index.IndexEntry;

import java.util.ArrayDeque;
import java.util.Objects;

/**
 * A FIFO queue of the index entries that still hold their encoded record. Uncommitted records exist
 * nowhere else, so records are evicted only after a commit, until the cache is within its size
 * limit. Confined to the apply thread.
 */
public final class RecordCache {
    private final long maxBytes;
    private final ArrayDeque<IndexEntry> entries = new ArrayDeque<>();
    private long cachedBytes;

    public RecordCache(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Adds an entry whose record has not been committed yet. */
    public void add(IndexEntry entry) {
        entries.addLast(entry);
        cachedBytes += recordBytes(entry);
    }

    /** Signals that all added records are in the store, and evicts the excess. */
    public void onCommitted() {
        while (cachedBytes > maxBytes) {
            IndexEntry oldest = entries.removeFirst();
            cachedBytes -= recordBytes(oldest);
            oldest.evictRecord();
        }
    }

    private static int recordBytes(IndexEntry entry) {
        return Objects.requireNonNull(entry.record()).length;
    }
}
