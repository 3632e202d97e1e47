package io.quorate.backend.file.wal;

import io.quorate.spi.storage.LogEntry;

import java.util.Arrays;

/**
 * The in-memory index of the WAL: the term, length and file location of every entry, plus a cache
 * of recent entries. An uncached entry takes a little over 20 bytes. Not thread-safe.
 */
final class LogIndex {
    /** The size of one element of each array. */
    private static final int SLOT_BYTES = 24;

    /** The heap usage of a cached entry, excluding its payload. */
    private static final int CACHED_ENTRY_OVERHEAD_BYTES = 64;

    private final long maxCacheBytes;
    private long baseIndex;
    private long baseTerm;
    private int firstSlot; // array slot of baseIndex + 1
    private int count;
    private long[] terms = new long[64];
    private int[] lengths = new int[64];
    private WalSegment[] segments = new WalSegment[64]; // null until the entry has a file location
    private int[] offsets = new int[64];
    private LogEntry[] cached = new LogEntry[64];
    private long cachedBytes;
    private long firstCachedIndex = 1; // entries below this index are not cached

    LogIndex(long maxCacheBytes, long baseIndex, long baseTerm) {
        this.maxCacheBytes = maxCacheBytes;
        this.baseIndex = baseIndex;
        this.baseTerm = baseTerm;
        firstCachedIndex = baseIndex + 1;
    }

    /**
     * The entries that {@link #truncateSuffix} removed, kept so that they can be restored if their
     * replacements are rolled back.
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

    /** Returns the cached entry, or null if it must be read from its segment. */
    LogEntry cached(long index) {
        return cached[slotOf(index)];
    }

    /** Appends an entry that is not on disk yet. */
    void add(LogEntry entry) {
        int slot = ensureSlot();
        terms[slot] = entry.term();
        lengths[slot] = entry.data().length;
        cached[slot] = entry;
        cachedBytes += cachedSize(slot);
        count++;
    }

    /** Appends an entry that recovery found on disk. */
    void addOnDisk(long term, int dataLength, WalSegment segment, int offset) {
        int slot = ensureSlot();
        terms[slot] = term;
        lengths[slot] = dataLength;
        segments[slot] = segment;
        offsets[slot] = offset;
        count++;
        firstCachedIndex = lastIndex() + 1;
    }

    /** Records the file location of an entry, unless the entry has been replaced. */
    void setLocation(LogEntry entry, WalSegment segment, int offset) {
        if (!contains(entry.index())) return;
        int slot = slotOf(entry.index());
        if (cached[slot] != entry) return;
        segments[slot] = segment;
        offsets[slot] = offset;
    }

    /** Evicts the oldest durable entries from the cache until it is within its size limit. */
    void evict(long durableIndex) {
        while (cachedBytes > maxCacheBytes && firstCachedIndex <= durableIndex) {
            int slot = slotOf(firstCachedIndex);
            if (cached[slot] != null) cachedBytes -= cachedSize(slot);
            cached[slot] = null;
            firstCachedIndex++;
        }
    }

    /** Removes and returns the entries from {@code index} onward. */
    Suffix truncateSuffix(long index) {
        int from = slotOf(index);
        int to = firstSlot + count;
        Suffix removedSuffix =
                new Suffix(
                        Arrays.copyOfRange(terms, from, to),
                        Arrays.copyOfRange(lengths, from, to),
                        Arrays.copyOfRange(segments, from, to),
                        Arrays.copyOfRange(offsets, from, to),
                        Arrays.copyOfRange(cached, from, to));
        for (int i = from; i < to; i++) if (cached[i] != null) cachedBytes -= cachedSize(i);
        Arrays.fill(segments, from, to, null);
        Arrays.fill(cached, from, to, null);
        count = from - firstSlot;
        firstCachedIndex = Math.min(firstCachedIndex, index);
        return removedSuffix;
    }

    /** Appends entries that {@link #truncateSuffix} removed. */
    void restore(Suffix suffix) {
        for (int i = 0; i < suffix.terms.length; i++) {
            int slot = ensureSlot();
            terms[slot] = suffix.terms[i];
            lengths[slot] = suffix.lengths[i];
            segments[slot] = suffix.segments[i];
            offsets[slot] = suffix.offsets[i];
            cached[slot] = suffix.cached[i];
            if (cached[slot] != null) cachedBytes += cachedSize(slot);
            count++;
        }
    }

    /** Removes the entries up to and including {@code index}, which must be present. */
    void truncatePrefix(long index) {
        long term = term(index);
        int removedCount = (int) (index - baseIndex);
        int to = firstSlot + removedCount;
        for (int i = firstSlot; i < to; i++) if (cached[i] != null) cachedBytes -= cachedSize(i);
        Arrays.fill(segments, firstSlot, to, null);
        Arrays.fill(cached, firstSlot, to, null);
        firstSlot = to;
        count -= removedCount;
        baseIndex = index;
        baseTerm = term;
        firstCachedIndex = Math.max(firstCachedIndex, index + 1);
    }

    long memoryBytes() {
        return (long) terms.length * SLOT_BYTES + cachedBytes;
    }

    private long cachedSize(int slot) {
        return (long) lengths[slot] + CACHED_ENTRY_OVERHEAD_BYTES;
    }

    private int slotOf(long index) {
        return firstSlot + (int) (index - baseIndex - 1);
    }

    /** Ensures capacity for one more entry and returns its slot. */
    private int ensureSlot() {
        int end = firstSlot + count;
        if (end < terms.length) return end;
        // If half of the array is unused, shifting down suffices. Either way, the amortized cost is
        // constant.
        int capacity = firstSlot >= terms.length / 2 ? terms.length : terms.length * 2;
        terms = Arrays.copyOf(Arrays.copyOfRange(terms, firstSlot, end), capacity);
        lengths = Arrays.copyOf(Arrays.copyOfRange(lengths, firstSlot, end), capacity);
        segments = Arrays.copyOf(Arrays.copyOfRange(segments, firstSlot, end), capacity);
        offsets = Arrays.copyOf(Arrays.copyOfRange(offsets, firstSlot, end), capacity);
        cached = Arrays.copyOf(Arrays.copyOfRange(cached, firstSlot, end), capacity);
        firstSlot = 0;
        return count;
    }
}
