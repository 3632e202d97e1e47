package io.quorate.engine.raft;

import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.EntryId;
import io.quorate.engine.raft.protocol.Snapshot;

import java.util.ArrayList;
import java.util.List;

/**
 * Raft's view of the log: the stable storage overlaid with the unstable entries, plus the commit
 * and apply positions. Corresponds to {@code raftLog} in etcd-io/raft.
 *
 * <pre>
 *   applied  ≤  applying  ≤  committed  ≤  lastIndex
 *   first index of storage  ≤  unstable offset  ≤  lastIndex + 1
 * </pre>
 */
final class RaftLogView {
    static final long NO_LIMIT = Long.MAX_VALUE;

    /** The term of an index that is compacted or beyond the end of the log. */
    static final long UNKNOWN_TERM = -1;

    private final LogStorage storage;
    private final UnstableLog unstable;
    private final FormattingLogger logger;
    private final long maxApplyingBytes;
    private final boolean applyUnstable;

    private long committed;
    private long applying;
    private long applied;
    // The encoded size of the entries returned for apply but not yet applied.
    private long applyingBytes;
    private boolean applyingPaused;

    /**
     * Creates a view of the stable log.
     *
     * @param maxApplyingBytes the limit on entries returned for apply but not yet applied; at least
     *     1
     * @param applyUnstable whether committed entries may be applied before they are stable locally
     */
    RaftLogView(
            LogStorage storage,
            long maxApplyingBytes,
            boolean applyUnstable,
            FormattingLogger logger) {
        this.storage = storage;
        this.unstable = new UnstableLog(storage.lastIndex() + 1, logger);
        this.maxApplyingBytes = maxApplyingBytes;
        this.applyUnstable = applyUnstable;
        this.logger = logger;
        // Compacted entries were committed and applied.
        committed = storage.firstIndex() - 1;
        applying = committed;
        applied = committed;
    }

    long committed() {
        return committed;
    }

    long applied() {
        return applied;
    }

    /** Returns the index up to which the entries are in stable storage or in a snapshot. */
    long stableIndex() {
        return unstable.offset() - 1;
    }

    UnstableLog unstable() {
        return unstable;
    }

    /**
     * Restores the commit and applied indexes after a restart.
     *
     * @param storedCommit the commit index in the stored hard state, or 0
     * @param stateApplied the applied index of the state machine, or 0 to start from the compacted
     *     index
     */
    void restart(long storedCommit, long stateApplied) {
        // The commit index is not synced, so the state machine may be ahead of it. Applied entries
        // are committed.
        long index = Math.max(storedCommit, stateApplied);
        if (index > lastIndex() || (storedCommit != 0 && index < committed)) {
            throw new IllegalStateException(
                    "commit index %d (applied %d) is out of range [%d, %d]; the log, the hard state"
                                    .formatted(storedCommit, stateApplied, committed, lastIndex())
                            + " and the state machine do not match, or the log lost its tail");
        }
        committed = Math.max(committed, index);
        if (stateApplied > 0) appliedTo(stateApplied, 0);
    }

    long firstIndex() {
        var snapshot = unstable.snapshot();
        return snapshot != null ? snapshot.index() + 1 : storage.firstIndex();
    }

    long lastIndex() {
        return unstable.hasLastIndex() ? unstable.lastIndex() : storage.lastIndex();
    }

    EntryId lastEntryId() {
        long index = lastIndex();
        long term = term(index);
        if (term == UNKNOWN_TERM) {
            throw new IllegalStateException("the log has no term for its last index " + index);
        }
        return new EntryId(term, index);
    }

    /**
     * Returns the term at an index, or {@link #UNKNOWN_TERM} outside {@code [firstIndex - 1,
     * lastIndex]}.
     */
    long term(long index) {
        long term = unstable.term(index);
        if (term >= 0) return term;
        if (index + 1 < firstIndex() || index > lastIndex()) return UNKNOWN_TERM;
        try {
            return storage.term(index);
        } catch (LogStorage.CompactedException | LogStorage.UnavailableException e) {
            return UNKNOWN_TERM;
        }
    }

    long termOrZero(long index) {
        return Math.max(term(index), 0);
    }

    /** Returns whether the log contains an entry with this index and term (Raft §5.3). */
    boolean matches(EntryId id) {
        return term(id.index()) == id.term();
    }

    /**
     * Returns whether a log that ends with the given entry is at least as up to date as the local
     * log (Raft §5.4.1).
     */
    boolean isUpToDate(EntryId otherLast) {
        return otherLast.isAtLeast(lastEntryId());
    }

    /**
     * Appends entries from the leader if the log contains the preceding entry (Raft §5.3).
     *
     * @param leaderCommit the leader's commit index, which is adopted up to the last entry known to
     *     match
     * @return the index up to which the logs now match, or -1 if the preceding entry is missing
     */
    long maybeAppend(EntryId previous, List<Entry> entries, long leaderCommit) {
        if (!matches(previous)) return -1;
        long lastNewIndex = previous.index() + entries.size();
        int from = findFirstNew(entries);
        if (from < entries.size()) append(entries.subList(from, entries.size()));
        commitTo(Math.min(leaderCommit, lastNewIndex));
        return lastNewIndex;
    }

    /**
     * Returns the position of the first entry that is missing or conflicts. Matching entries must
     * be skipped, or a delayed append could truncate newer entries.
     */
    private int findFirstNew(List<Entry> entries) {
        for (int i = 0; i < entries.size(); i++) {
            var entry = entries.get(i);
            if (matches(EntryId.of(entry))) continue;
            if (entry.index() <= lastIndex()) {
                logger.info(
                        "found conflict at index %d [existing term: %d, conflicting term: %d]",
                        entry.index(), termOrZero(entry.index()), entry.term());
            }
            return i;
        }
        return entries.size();
    }

    /** Appends entries, truncating the log at the first of them, and returns the last index. */
    long append(List<Entry> entries) {
        if (entries.isEmpty()) return lastIndex();
        long previousIndex = entries.getFirst().index() - 1;
        if (previousIndex < committed) {
            throw new IllegalStateException(
                    "entry %d would replace a committed entry [committed(%d)]"
                            .formatted(previousIndex + 1, committed));
        }
        unstable.truncateAndAppend(entries);
        return lastIndex();
    }

    /**
     * Returns the last entry at or before {@code index} whose term is at most {@code term}. Terms
     * never decrease within a log, so this is the last possible match with a log that contains
     * (index, term). A term of 0 in the result means unknown.
     */
    EntryId findConflictByTerm(long index, long term) {
        for (long i = index; i > 0; i--) {
            long localTerm = term(i);
            if (localTerm == UNKNOWN_TERM) return new EntryId(0, i);
            if (localTerm <= term) return new EntryId(localTerm, i);
        }
        return new EntryId(0, 0);
    }

    void commitTo(long index) {
        if (index <= committed) return;
        if (index > lastIndex()) {
            throw new LostEntriesException(
                    "tocommit(%d) is out of range [lastIndex(%d)]. Was the raft log corrupted,"
                                    .formatted(index, lastIndex())
                            + " truncated, or lost?");
        }
        committed = index;
    }

    /** Commits up to an entry if the log contains it and it is not committed yet. */
    boolean maybeCommit(EntryId id) {
        if (id.index() <= committed || id.term() == 0 || !matches(id)) return false;
        commitTo(id.index());
        return true;
    }

    /** Returns whether there are committed entries to apply. */
    boolean hasNextCommitted() {
        // A pending snapshot must be installed before any entry is applied.
        return !applyingPaused && unstable.snapshot() == null && applying < maxAppliable();
    }

    /** Returns the next committed entries to apply. */
    List<Entry> nextCommitted() {
        if (!hasNextCommitted()) return List.of();
        try {
            return slice(applying + 1, maxAppliable() + 1, maxApplyingBytes - applyingBytes);
        } catch (LogStorage.CompactedException e) {
            throw new IllegalStateException(
                    "the log was compacted past the applied index (%d)".formatted(applied), e);
        }
    }

    /**
     * Returns the highest index that may be applied. A committed entry is stable on a quorum, but
     * not necessarily on this member.
     */
    private long maxAppliable() {
        return applyUnstable ? committed : Math.min(committed, stableIndex());
    }

    /** Records that entries were returned for apply. */
    void acceptApplying(List<Entry> entries) {
        applying = entries.getLast().index();
        applyingBytes += Entry.encodedBytes(entries);
        // If entries were omitted, the next one would exceed the limit.
        applyingPaused = applyingBytes >= maxApplyingBytes || applying < maxAppliable();
    }

    /**
     * Records that entries were applied.
     *
     * @param bytes their encoded size, as counted by {@link #acceptApplying}
     */
    void appliedTo(long index, long bytes) {
        if (index < applied || index > committed) {
            throw new IllegalStateException(
                    "applied(%d) is out of range [prevApplied(%d), committed(%d)]"
                            .formatted(index, applied, committed));
        }
        applied = index;
        applying = Math.max(applying, index);
        applyingBytes = Math.max(applyingBytes - bytes, 0);
        applyingPaused = applyingBytes >= maxApplyingBytes;
    }

    /** Returns the latest snapshot. */
    Snapshot snapshot() throws LogStorage.SnapshotPendingException {
        var unstableSnapshot = unstable.snapshot();
        return unstableSnapshot != null ? unstableSnapshot : storage.snapshot();
    }

    /** Replaces the whole log with a snapshot. */
    void restore(Snapshot snapshot) {
        logger.info(
                "log [%s] starts to restore snapshot [index: %d, term: %d]",
                this, snapshot.index(), snapshot.term());
        committed = snapshot.index();
        unstable.restore(snapshot);
    }

    /**
     * Returns the entries from {@code low} to the end, limited to {@code maxBytes} of encoded size
     * but at least one.
     */
    List<Entry> entries(long low, long maxBytes) throws LogStorage.CompactedException {
        long last = lastIndex();
        return low > last ? List.of() : slice(low, last + 1, maxBytes);
    }

    /**
     * Returns the entries {@code [low, high)}, limited to {@code maxBytes} of encoded size but at
     * least one.
     */
    List<Entry> slice(long low, long high, long maxBytes) throws LogStorage.CompactedException {
        if (low > high || high > lastIndex() + 1) {
            throw new IllegalStateException(
                    "slice[%d,%d) out of bound [%d,%d]"
                            .formatted(low, high, firstIndex(), lastIndex()));
        }
        if (low < firstIndex()) throw new LogStorage.CompactedException();
        if (low == high) return List.of();
        if (low >= unstable.offset()) return Entry.limit(unstable.slice(low, high), maxBytes);

        long stableEnd = Math.min(high, unstable.offset());
        var stableEntries = readStable(low, stableEnd, maxBytes);
        if (stableEnd == high || stableEntries.size() < stableEnd - low) return stableEntries;
        long bytes = Entry.encodedBytes(stableEntries);
        if (bytes >= maxBytes) return stableEntries;
        var unstableEntries = Entry.limit(unstable.slice(stableEnd, high), maxBytes - bytes);
        // The result already has an entry, so omit one that exceeds the limit.
        if (unstableEntries.size() == 1
                && bytes + unstableEntries.getFirst().encodedBytes() > maxBytes) {
            return stableEntries;
        }
        var combinedEntries = new ArrayList<Entry>(stableEntries.size() + unstableEntries.size());
        combinedEntries.addAll(stableEntries);
        combinedEntries.addAll(unstableEntries);
        return combinedEntries;
    }

    private List<Entry> readStable(long low, long high, long maxBytes)
            throws LogStorage.CompactedException {
        try {
            var entries = storage.entries(low, high, maxBytes);
            if (entries.isEmpty() || entries.getFirst().index() != low) {
                throw new IllegalStateException(
                        "storage returned %d entries for [%d,%d) that do not start at %d"
                                .formatted(entries.size(), low, high, low));
            }
            return entries;
        } catch (LogStorage.UnavailableException e) {
            throw new IllegalStateException(
                    "entries[%d:%d) are unavailable from storage".formatted(low, high), e);
        }
    }

    @Override
    public String toString() {
        return "committed=%d, applied=%d, applying=%d, unstable.offset=%d, "
                        .formatted(committed, applied, applying, unstable.offset())
                + "unstable.offsetInProgress=%d, len(unstable.Entries)=%d"
                        .formatted(unstable.offsetInProgress(), unstable.size());
    }
}
