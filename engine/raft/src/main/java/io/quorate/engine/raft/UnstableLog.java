package io.quorate.engine.raft;

import static java.util.Objects.requireNonNull;

import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.EntryId;
import io.quorate.engine.raft.protocol.Snapshot;

import org.jspecify.annotations.Nullable;

import java.util.AbstractList;
import java.util.Arrays;
import java.util.List;
import java.util.RandomAccess;

/**
 * The log entries, and possibly a snapshot, that are not yet known to be on stable storage.
 *
 * <pre>
 *      stable storage          write in progress          not yet in a Ready
 * ... ---------------- | ------------------------------ | -------------- last
 *                      offset                           offsetInProgress
 * </pre>
 *
 * These entries supersede any that the storage has from {@code offset} onward. Returned lists are
 * stable views: the backing array is append-only, and a truncation allocates a new one.
 */
final class UnstableLog {
    private final FormattingLogger logger;

    private Entry[] array = new Entry[0];
    private int start;
    private int end;
    private long offset;
    private long offsetInProgress;
    private @Nullable Snapshot snapshot;
    private boolean snapshotInProgress;

    UnstableLog(long offset, FormattingLogger logger) {
        this.offset = offset;
        this.offsetInProgress = offset;
        this.logger = logger;
    }

    /** Returns the index of the first unstable entry, or of the next entry if there is none. */
    long offset() {
        return offset;
    }

    long offsetInProgress() {
        return offsetInProgress;
    }

    int size() {
        return end - start;
    }

    /** Returns the unstable snapshot, whether or not its write has started, or null. */
    @Nullable Snapshot snapshot() {
        return snapshot;
    }

    /** Returns the snapshot if its write has not started, or null. */
    @Nullable Snapshot nextSnapshot() {
        return snapshotInProgress ? null : snapshot;
    }

    /** Returns whether an unstable entry or snapshot determines the last index of the log. */
    boolean hasLastIndex() {
        return size() > 0 || snapshot != null;
    }

    long lastIndex() {
        return size() > 0 ? offset + size() - 1 : requireNonNull(snapshot).index();
    }

    /** Returns the term of the unstable entry or snapshot at an index, or -1. */
    long term(long index) {
        if (index >= offset && index < offset + size()) {
            return array[start + (int) (index - offset)].term();
        }
        return snapshot != null && snapshot.index() == index ? snapshot.term() : -1;
    }

    boolean hasNextEntries() {
        return offset + size() > offsetInProgress;
    }

    /** Returns the entries whose write has not started. */
    List<Entry> nextEntries() {
        return hasNextEntries() ? slice(offsetInProgress, offset + size()) : List.of();
    }

    /** Returns the entries {@code [low, high)}, which must all be unstable. */
    List<Entry> slice(long low, long high) {
        if (low > high || low < offset || high > offset + size()) {
            throw new IllegalStateException(
                    "unstable.slice[%d,%d) out of bound [%d,%d]"
                            .formatted(low, high, offset, offset + size()));
        }
        int from = start + (int) (low - offset);
        return new ArraySlice(array, from, (int) (high - low));
    }

    /** Marks all entries and the snapshot as being written. */
    void acceptInProgress() {
        offsetInProgress = offset + size();
        if (snapshot != null) snapshotInProgress = true;
    }

    /**
     * Removes the entries up to the given one. They must be stable, and no write in flight may
     * overwrite them.
     */
    void stableTo(EntryId id) {
        long index = id.index();
        long unstableTerm = term(index);
        if (unstableTerm < 0) {
            // This is normal: overlapping writes report the same entries.
            logger.debug("entry at index %d missing from unstable log; ignoring", index);
            return;
        }
        if (index < offset) {
            logger.info("entry at index %d matched unstable snapshot; ignoring", index);
            return;
        }
        if (unstableTerm != id.term()) {
            // The entry was replaced while its write was in flight.
            logger.info(
                    "entry at (index,term)=(%d,%d) mismatched with "
                            + "entry at (%d,%d) in unstable log; ignoring",
                    index, id.term(), index, unstableTerm);
            return;
        }
        start += (int) (index + 1 - offset);
        offset = index + 1;
        offsetInProgress = Math.max(offsetInProgress, offset);
        // Release the array, which may be large. Views that were returned keep their own reference.
        if (size() == 0) clear();
    }

    void snapshotStable(long index) {
        if (snapshot != null && snapshot.index() == index) {
            snapshot = null;
            snapshotInProgress = false;
        }
    }

    /** Replaces all entries with a snapshot. */
    void restore(Snapshot newSnapshot) {
        clear();
        offset = newSnapshot.index() + 1;
        offsetInProgress = offset;
        snapshot = newSnapshot;
        snapshotInProgress = false;
    }

    /** Appends consecutive entries, discarding existing ones from the first new index onward. */
    void truncateAndAppend(List<Entry> entries) {
        long from = entries.getFirst().index();
        if (from == offset + size()) {
            append(entries);
        } else if (from <= offset) {
            logger.info("replace the unstable entries from index %d", from);
            clear();
            offset = from;
            offsetInProgress = from;
            append(entries);
        } else {
            logger.info("truncate the unstable entries before index %d", from);
            int retainedCount = (int) (from - offset);
            array = Arrays.copyOfRange(array, start, start + retainedCount + entries.size());
            start = 0;
            end = retainedCount;
            // Only the retained entries can still be in progress.
            offsetInProgress = Math.min(offsetInProgress, from);
            append(entries);
        }
    }

    private void append(List<Entry> entries) {
        int count = entries.size();
        if (end + count > array.length) {
            int liveCount = size();
            int capacity = Math.max(liveCount + count, Math.max(8, liveCount * 2));
            array = Arrays.copyOfRange(array, start, start + capacity);
            Arrays.fill(array, liveCount, array.length, null);
            start = 0;
            end = liveCount;
        }
        for (int i = 0; i < count; i++) array[end++] = entries.get(i);
    }

    private void clear() {
        array = new Entry[0];
        start = 0;
        end = 0;
    }

    /** A view of an array range that is never modified. */
    private static final class ArraySlice extends AbstractList<Entry> implements RandomAccess {
        private final Entry[] array;
        private final int from;
        private final int size;

        ArraySlice(Entry[] array, int from, int size) {
            this.array = array;
            this.from = from;
            this.size = size;
        }

        @Override
        public Entry get(int index) {
            if (index < 0 || index >= size) throw new IndexOutOfBoundsException(index);
            return array[from + index];
        }

        @Override
        public int size() {
            return size;
        }

        @Override
        public List<Entry> subList(int low, int high) {
            if (low < 0 || low > high || high > size) throw new IndexOutOfBoundsException(high);
            return new ArraySlice(array, from + low, high - low);
        }
    }
}
