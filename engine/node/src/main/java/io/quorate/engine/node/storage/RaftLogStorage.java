package io.quorate.engine.node.storage;

import static java.util.Objects.requireNonNull;

import io.quorate.engine.node.snapshot.OutgoingSnapshots;
import io.quorate.engine.raft.LogStorage;
import io.quorate.engine.raft.protocol.ConfState;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.raft.protocol.HardState;
import io.quorate.engine.raft.protocol.Snapshot;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * Adapts a {@link RaftLog} to Raft's {@link LogStorage}, and is the only writer of that log.
 * Confined to the Raft thread.
 *
 * <p>A batch that would only advance the commit index is not written. The commit index is volatile
 * state (Raft paper, figure 2) and is recovered after a restart, whereas writing it would cost an
 * extra fsync per group of proposals. It is written with the next batch, or by {@link #saveCommit}.
 */
public final class RaftLogStorage implements LogStorage {
    private static final EntryType[] TYPES = EntryType.values();
    private static final CompletableFuture<Void> COMPLETED =
            CompletableFuture.completedFuture(null);

    /** Size of an entry's index, term and type. */
    private static final int ENTRY_OVERHEAD_BYTES = Long.BYTES + Long.BYTES + Byte.BYTES;

    private static final int HARD_STATE_BYTES = 3 * Long.BYTES;

    private static final long SCAN_BATCH_BYTES = 1 << 20;

    /** Bounds a read of entries whose payload is too small to reach the size limit. */
    private static final int MAX_READ_ENTRIES = 1 << 16;

    private final RaftLog log;
    private final LongConsumer bytesWritten;
    private final ConfState conf;
    private final OutgoingSnapshots snapshots;
    private final LongSupplier minBaseIndex;
    private final EntryCache cache;
    // The hard state last written, or null if it is unknown after a rollback.
    private io.quorate.spi.storage.@Nullable HardState writtenHardState;
    private CompletableFuture<Void> lastWrite = COMPLETED;
    private HardState latestHardState;
    private long appliedIndex;
    // Raft sees the entries up to this index as compacted.
    private long hiddenIndex;

    /**
     * Creates the adapter.
     *
     * @param bytesWritten counts the bytes passed to the log, excluding the backend's own overhead
     * @param cacheBytes the limit on cached entries; others are read from the log
     * @param appliedIndex the applied index of the state store, which is committed even if the
     *     stored commit index is lower
     * @param conf the configuration at that index
     * @param snapshots creates the snapshots that Raft requests
     * @param minBaseIndex supplies the index of the last entry that must not be sent to a peer.
     *     Once applied, the entries up to it appear compacted, so that Raft sends a snapshot
     *     instead
     */
    public RaftLogStorage(
            RaftLog log,
            LongConsumer bytesWritten,
            long cacheBytes,
            long appliedIndex,
            ConfState conf,
            OutgoingSnapshots snapshots,
            LongSupplier minBaseIndex) {
        this.log = log;
        this.cache = new EntryCache(cacheBytes);
        this.bytesWritten = bytesWritten;
        this.snapshots = snapshots;
        this.conf = conf;
        this.appliedIndex = appliedIndex;
        this.minBaseIndex = minBaseIndex;
        this.hiddenIndex = Math.min(appliedIndex, minBaseIndex.getAsLong());
        this.writtenHardState = log.hardState();
        long commit = inferCommit(log, Math.max(writtenHardState.commit(), appliedIndex));
        this.latestHardState =
                new HardState(writtenHardState.term(), writtenHardState.vote(), commit);
    }

    /**
     * Raises a stored commit index to the second-to-last membership change in the log.
     *
     * <p>A leader appends a membership change only after the previous one is committed (Raft
     * dissertation, section 4.1), so every change in a log except the last is committed. The stored
     * commit index can lag behind that. A member that trusted it would campaign with a
     * configuration that is two changes old, whose majority need not overlap the current one.
     */
    private static long inferCommit(RaftLog log, long storedCommit) {
        long commit = storedCommit;
        long lastChange = storedCommit;
        for (long next = Math.max(storedCommit, log.baseIndex()) + 1; next <= log.lastIndex(); ) {
            for (LogEntry entry : log.read(next, log.lastIndex() + 1, SCAN_BATCH_BYTES)) {
                if (TYPES[entry.type()] != EntryType.NORMAL) {
                    commit = lastChange;
                    lastChange = entry.index();
                }
                next = entry.index() + 1;
            }
        }
        return commit;
    }

    /** Sets the hard state to write with the next batch. */
    void setHardState(HardState hardState) {
        latestHardState = hardState;
    }

    /** Returns the latest commit index. */
    long commit() {
        return latestHardState.commit();
    }

    /**
     * Appends entries, and the hard state if it has changed, as one atomic batch.
     *
     * @param commitOrZero the commit index that is valid for the log including this batch, or 0
     *     while earlier batches are in flight. A full disk may roll those back and keep this one,
     *     and the log must never mark entries as committed that should have been overwritten. With
     *     0, the applied index is written
     * @return a future that completes when this batch is durable, or immediately if there is
     *     nothing to write. Earlier batches may still be in flight, so the caller must respond to
     *     Raft in call order
     * @throws StorageException as {@link RaftLog#append} does
     */
    CompletableFuture<Void> append(List<Entry> entries, long commitOrZero) {
        boolean mustWrite = !entries.isEmpty() || termOrVoteChanged();
        return mustWrite ? write(entries, Math.max(commitOrZero, applied())) : COMPLETED;
    }

    private boolean termOrVoteChanged() {
        return writtenHardState == null
                || latestHardState.term() != writtenHardState.term()
                || latestHardState.vote() != writtenHardState.vote();
    }

    /**
     * Returns the commit index last written. Must not be called while {@link #termOrVoteChanged} is
     * true.
     */
    private long writtenCommit() {
        return requireNonNull(writtenHardState).commit();
    }

    private long applied() {
        return Math.min(latestHardState.commit(), appliedIndex);
    }

    /** Records that batches were rolled back, so the next one rewrites the hard state. */
    void onRollback() {
        writtenHardState = null;
    }

    /**
     * Writes the commit index unless a batch has already included it. Does nothing on a full disk,
     * because the commit index can be recovered. Also does nothing while a new term or vote is
     * queued: that write has messages waiting for it to become durable.
     *
     * @return a future that completes when a commit index that covers the applied entries is
     *     durable, or empty if nothing was done
     */
    public Optional<CompletableFuture<Void>> saveCommit() {
        if (termOrVoteChanged()) return Optional.empty();
        try {
            if (applied() > writtenCommit()) write(List.of(), applied());
            return Optional.of(lastWrite);
        } catch (StorageException.NoSpaceException e) {
            onRollback();
            return Optional.empty();
        }
    }

    private CompletableFuture<Void> write(List<Entry> entries, long commit) {
        List<LogEntry> batch = new ArrayList<>(entries.size());
        long bytes = 0;
        for (Entry entry : entries) {
            batch.add(
                    new LogEntry(
                            entry.index(), entry.term(), entry.type().ordinal(), entry.data()));
            bytes += ENTRY_OVERHEAD_BYTES + entry.data().length;
        }
        io.quorate.spi.storage.HardState hardState =
                termOrVoteChanged() || commit > writtenCommit()
                        ? new io.quorate.spi.storage.HardState(
                                latestHardState.term(), latestHardState.vote(), commit)
                        : null;
        CompletableFuture<Void> durableFuture = log.append(batch, hardState);
        lastWrite = durableFuture;
        bytesWritten.accept(hardState == null ? bytes : bytes + HARD_STATE_BYTES);
        writtenHardState = hardState == null ? writtenHardState : hardState;
        if (!entries.isEmpty()) {
            cache.append(entries);
        }
        return durableFuture;
    }

    /** Records the applied index and evicts the entries up to it from the cache. */
    public void applied(long index) {
        appliedIndex = index;
        cache.evictThrough(index);
        hiddenIndex = Math.max(hiddenIndex, Math.min(index, minBaseIndex.getAsLong()));
    }

    private long baseIndex() {
        return Math.max(log.baseIndex(), hiddenIndex);
    }

    /** Returns whether {@link #compact} would discard entries. */
    public boolean canCompact(long index) {
        return index > log.baseIndex();
    }

    /** Compacts the log; see {@link RaftLog#compact}. */
    public void compact(long index) {
        log.compact(index);
    }

    public long sizeOnDisk() {
        return log.sizeOnDisk();
    }

    @Override
    public InitialState initialState() {
        return new InitialState(latestHardState, conf);
    }

    @Override
    public List<Entry> entries(long low, long high, long maxBytes)
            throws CompactedException, UnavailableException {
        if (low <= baseIndex()) {
            throw new CompactedException();
        }
        if (high > log.lastIndex() + 1) {
            throw new UnavailableException();
        }
        long end = Math.min(high, low + MAX_READ_ENTRIES);
        if (cache.contains(low) && cache.contains(end - 1)) {
            return cache.read(low, end, maxBytes);
        }
        List<Entry> entries = new ArrayList<>();
        for (LogEntry entry : log.read(low, end, maxBytes)) {
            entries.add(new Entry(entry.term(), entry.index(), TYPES[entry.type()], entry.data()));
        }
        return entries;
    }

    @Override
    public long term(long index) throws CompactedException, UnavailableException {
        if (cache.contains(index)) {
            return cache.get(index).term();
        }
        if (index < baseIndex()) {
            throw new CompactedException();
        }
        if (index > log.lastIndex()) {
            throw new UnavailableException();
        }
        return log.term(index);
    }

    @Override
    public long lastIndex() {
        return log.lastIndex();
    }

    @Override
    public long firstIndex() {
        return baseIndex() + 1;
    }

    @Override
    public Snapshot snapshot() throws SnapshotPendingException {
        return snapshots.create();
    }

    /**
     * Resets the log to continue from an installed snapshot; see {@link RaftLog#reset}.
     *
     * @throws StorageException.NoSpaceException if the disk is full; the log is then unchanged
     */
    public void reset(long index, long term) {
        log.reset(index, term);
        cache.reset(index + 1);
        appliedIndex = index;
        writtenHardState = log.hardState();
        latestHardState =
                new HardState(
                        writtenHardState.term(),
                        writtenHardState.vote(),
                        writtenHardState.commit());
    }
}
