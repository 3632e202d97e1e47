package io.quorate.engine.state.mvcc;

import io.quorate.engine.state.index.IndexEntry;

import java.util.ArrayDeque;

/**
 * Which index entries still hold their row, oldest first. Rows that are not committed yet are only
 * there, so they stay; committed ones go, oldest first, when they take more than their share. Used
 * by the apply thread.
 */
public final class RecordCache {
    private final long maxBytes;
    private final ArrayDeque<IndexEntry> entries = new ArrayDeque<>();
    private long bytes;

    public RecordCache(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Takes an entry whose row is in no committed batch yet. */
    public void add(IndexEntry entry) {
        entries.addLast(entry);
        bytes += entry.record().length;
    }

    /** All rows taken so far are in the store. */
    public void committed() {
        while (bytes > maxBytes) {
            IndexEntry oldest = entries.removeFirst();
            bytes -= oldest.record().length;
            oldest.evictRecord();
        }
    }
}
