package io.quorate.engine.raft.tracker;

import java.util.Arrays;

/**
 * The sliding window of unacknowledged append messages to one follower, as a growable ring buffer
 * of last indexes and sizes. The byte limit is soft: the message that exceeds it is still sent.
 */
public final class Inflights {
    private final int maxMessages;
    private final long maxBytes;
    private long[] lastIndexes = new long[4];
    private long[] messageSizes = new long[4];
    private int start;
    private int count;
    private long totalBytes;

    /**
     * Creates an empty window.
     *
     * @param maxMessages at least 1
     * @param maxBytes 0 for no limit
     */
    Inflights(int maxMessages, long maxBytes) {
        this.maxMessages = maxMessages;
        this.maxBytes = maxBytes;
    }

    public boolean isFull() {
        return count == maxMessages || (maxBytes != 0 && totalBytes >= maxBytes);
    }

    public int count() {
        return count;
    }

    /** Adds a message whose last entry is {@code lastIndex}. Indexes must be increasing. */
    void add(long lastIndex, long messageBytes) {
        if (isFull()) throw new IllegalStateException("cannot add into a full window");
        if (count == lastIndexes.length) grow();
        int slot = (start + count) % lastIndexes.length;
        lastIndexes[slot] = lastIndex;
        messageSizes[slot] = messageBytes;
        count++;
        totalBytes += messageBytes;
    }

    /** Removes the acknowledged messages, which end at or before {@code index}. */
    public void freeUpTo(long index) {
        while (count > 0 && lastIndexes[start] <= index) {
            totalBytes -= messageSizes[start];
            start = (start + 1) % lastIndexes.length;
            count--;
        }
    }

    void clear() {
        start = 0;
        count = 0;
        totalBytes = 0;
    }

    private void grow() {
        lastIndexes = growRing(lastIndexes);
        messageSizes = growRing(messageSizes);
        start = 0;
    }

    private long[] growRing(long[] ring) {
        var grown = Arrays.copyOfRange(ring, start, start + 2 * ring.length);
        System.arraycopy(ring, 0, grown, ring.length - start, start);
        return grown;
    }
}
