package io.quorate.backend.file.wal;

import io.quorate.spi.storage.LogEntry;

import java.util.Arrays;

/**
 * Where each entry of the log is, its term, and the entry itself while it is among the recent ones.
 * Twenty-odd bytes for an entry that is on disk only. Not safe for several threads.
 */
final class LogIndex {
    private final long maxCacheBytes;
    private long baseIndex;
    private long baseTerm;
    private int head; // position of baseIndex + 1 in the arrays
    private int count;
    private long[] terms = new long[64];
    private int[] lengths = new int[64];
    private WalSegment[] segments = new WalSegment[64]; // null until written
    private int[] offsets = new int[64];
    private LogEntry[] cached = new LogEntry[64];
    private long cachedBytes;
    private long firstCached = 1; // entries below are not cached

    LogIndex(long maxCacheBytes, long baseIndex, long baseTerm) {
        this.maxCacheBytes = maxCacheBytes;
        this.baseIndex = baseIndex;
        this.baseTerm = baseTerm;
        firstCached = baseIndex + 1;
    }

    /**
     * Entries taken away by {@link #truncateSuffix}, to be put back when their successors failed.
     */
    record Suffix(
            long[] terms, int[] lengths, WalSegment[] segments, int[] offsets, LogEntry[] cached) {}

    long baseIndex() {
        return baseIndex;
    }

    long baseTerm() {
        return baseTerm;
    }

    long lastIndex() {
        return baseIndex + count;
    }

    boolean contains(long index) {
        return index > baseIndex && index <= lastIndex();
    }

    long term(long index) {
        return index == baseIndex ? baseTerm : terms[slotOf(index)];
    }

    int dataLength(long index) {
        return lengths[slotOf(index)];
    }

    WalSegment segment(long index) {
        return segments[slotOf(index)];
    }

    int offset(long index) {
        return offsets[slotOf(index)];
    }

    /** The entry, or null when it must be read from its segment. */
    LogEntry cached(long index) {
        return cached[slotOf(index)];
    }

    /** Adds the next entry, which is not on disk yet. */
    void add(LogEntry entry) {
        int slot = ensureSlot();
        terms[slot] = entry.term();
        lengths[slot] = entry.data().length;
        cached[slot] = entry;
        cachedBytes += entry.data().length;
        count++;
    }

    /** Adds the next entry as found on disk. */
    void addOnDisk(long term, int dataLength, WalSegment segment, int offset) {
        int slot = ensureSlot();
        terms[slot] = term;
        lengths[slot] = dataLength;
        segments[slot] = segment;
        offsets[slot] = offset;
        count++;
        firstCached = lastIndex() + 1;
    }

    /** Notes where an entry is going to be, unless another has taken its place since. */
    void setLocation(LogEntry entry, WalSegment segment, int offset) {
        if (!contains(entry.index())) return;
        int slot = slotOf(entry.index());
        if (cached[slot] != entry) return;
        segments[slot] = segment;
        offsets[slot] = offset;
    }

    /** Forgets the oldest cached entries that are durable until the cache is within its bound. */
    void evict(long durableIndex) {
        while (cachedBytes > maxCacheBytes && firstCached <= durableIndex) {
            int slot = slotOf(firstCached);
            if (cached[slot] != null) cachedBytes -= lengths[slot];
            cached[slot] = null;
            firstCached++;
        }
    }

    /** Removes the entries from this index on. */
    Suffix truncateSuffix(long index) {
        int from = slotOf(index);
        int to = head + count;
        Suffix dropped =
                new Suffix(
                        Arrays.copyOfRange(terms, from, to),
                        Arrays.copyOfRange(lengths, from, to),
                        Arrays.copyOfRange(segments, from, to),
                        Arrays.copyOfRange(offsets, from, to),
                        Arrays.copyOfRange(cached, from, to));
        for (int i = from; i < to; i++) if (cached[i] != null) cachedBytes -= lengths[i];
        Arrays.fill(segments, from, to, null);
        Arrays.fill(cached, from, to, null);
        count = from - head;
        firstCached = Math.min(firstCached, index);
        return dropped;
    }

    /** Puts back what {@link #truncateSuffix} removed, at the end. */
    void restore(Suffix suffix) {
        for (int i = 0; i < suffix.terms.length; i++) {
            int slot = ensureSlot();
            terms[slot] = suffix.terms[i];
            lengths[slot] = suffix.lengths[i];
            segments[slot] = suffix.segments[i];
            offsets[slot] = suffix.offsets[i];
            cached[slot] = suffix.cached[i];
            if (cached[slot] != null) cachedBytes += lengths[slot];
            count++;
        }
    }

    /** Forgets the entries up to this index, which is held. */
    void truncatePrefix(long index) {
        long term = term(index);
        int dropped = (int) (index - baseIndex);
        int to = head + dropped;
        for (int i = head; i < to; i++) if (cached[i] != null) cachedBytes -= lengths[i];
        Arrays.fill(segments, head, to, null);
        Arrays.fill(cached, head, to, null);
        head = to;
        count -= dropped;
        baseIndex = index;
        baseTerm = term;
        firstCached = Math.max(firstCached, index + 1);
    }

    private int slotOf(long index) {
        return head + (int) (index - baseIndex - 1);
    }

    /** Makes room for one more entry and returns its place. */
    private int ensureSlot() {
        int end = head + count;
        if (end < terms.length) return end;
        // Half empty: moving down is enough. Each move or copy pays for as many adds.
        int capacity = head >= terms.length / 2 ? terms.length : terms.length * 2;
        terms = Arrays.copyOf(Arrays.copyOfRange(terms, head, end), capacity);
        lengths = Arrays.copyOf(Arrays.copyOfRange(lengths, head, end), capacity);
        segments = Arrays.copyOf(Arrays.copyOfRange(segments, head, end), capacity);
        offsets = Arrays.copyOf(Arrays.copyOfRange(offsets, head, end), capacity);
        cached = Arrays.copyOf(Arrays.copyOfRange(cached, head, end), capacity);
        head = 0;
        return count;
    }
}
