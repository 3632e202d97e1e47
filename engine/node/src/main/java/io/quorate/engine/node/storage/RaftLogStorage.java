package io.quorate.engine.node.storage;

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

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;

/**
 * Raft's view of a {@link RaftLog}, and the one place that writes to it. All calls come from the
 * raft thread.
 *
 * <p>A unit that carries nothing but a higher commit index is not written: the commit index is
 * volatile in Raft (figure 2) and is found again after a restart, while a unit of its own would
 * cost an fsync per group of proposals. It travels with the next unit and with {@link #saveCommit}.
 */
public final class RaftLogStorage implements LogStorage {
    private static final EntryType[] TYPES = EntryType.values();
    private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

    /** What an entry has beside its data: index, term and type. */
    private static final int ENTRY_OVERHEAD_BYTES = Long.BYTES + Long.BYTES + Byte.BYTES;

    private static final int HARD_STATE_BYTES = 3 * Long.BYTES;

    private static final long SCAN_BYTES = 4 << 20;

    private final RaftLog log;
    private final LongConsumer bytesWritten;
    private final ConfState conf;
    private final OutgoingSnapshots snapshots;
    private final EntryCache cache = new EntryCache();
    // Null when nobody knows, after units were taken back.
    private io.quorate.spi.storage.HardState written;
    private HardState latest;
    private long applied;

    /**
     * @param bytesWritten counts what is handed to the log, whatever that adds to it (ME-19)
     * @param appliedIndex what the state has applied: committed for sure, even if the log does not
     *     say so
     * @param conf membership as of that index
     * @param snapshots where raft gets snapshots from
     */
    public RaftLogStorage(
            RaftLog log,
            LongConsumer bytesWritten,
            long appliedIndex,
            ConfState conf,
            OutgoingSnapshots snapshots) {
        this.log = log;
        this.bytesWritten = bytesWritten;
        this.snapshots = snapshots;
        this.conf = conf;
        this.applied = appliedIndex;
        this.written = log.hardState();
        long commit = inferCommit(log, Math.max(written.commit(), appliedIndex));
        this.latest = new HardState(written.term(), written.vote(), commit);
    }

    /**
     * Raises a stored commit index to the second to last membership change in the log.
     *
     * <p>A leader appends a membership change only after the previous one is committed (Raft
     * dissertation, section 4.1), so all but the last one in a log are. The stored commit index can
     * lag behind that. A member that trusted it would campaign with a configuration that is two
     * changes old, whose majority need not overlap the current one.
     */
    private static long inferCommit(RaftLog log, long stored) {
        long commit = stored;
        long lastChange = stored;
        for (long next = Math.max(stored, log.baseIndex()) + 1; next <= log.lastIndex(); ) {
            for (LogEntry entry : log.read(next, log.lastIndex() + 1, SCAN_BYTES)) {
                if (TYPES[entry.type()] != EntryType.NORMAL) {
                    commit = lastChange;
                    lastChange = entry.index();
                }
                next = entry.index() + 1;
            }
        }
        return commit;
    }

    /** What is to be remembered from the next unit on. */
    void setHardState(HardState hardState) {
        latest = hardState;
    }

    /** The commit index as of now. */
    long commit() {
        return latest.commit();
    }

    /**
     * Appends entries, or none, as one unit, with the hard state if that has changed.
     *
     * @param commitOrZero what the hard state may say of the log as it is with this unit; 0 while
     *     units before it are on their way. For a full disk may take those back and keep this one,
     *     and the log must never call entries committed that stand in the place of others. Then it
     *     says as much as the state has applied
     * @return completes when this unit is durable, at once when nothing had to be written; units
     *     before it may still be on their way, so the caller answers raft in the order of its calls
     * @throws StorageException as {@link RaftLog#append} does
     */
    CompletableFuture<Void> append(List<Entry> entries, long commitOrZero) {
        boolean mustWrite = !entries.isEmpty() || termOrVoteChanged();
        return mustWrite ? write(entries, Math.max(commitOrZero, applied())) : DONE;
    }

    private boolean termOrVoteChanged() {
        return written == null
                || latest.term() != written.term()
                || latest.vote() != written.vote();
    }

    private long applied() {
        return Math.min(latest.commit(), applied);
    }

    /** Units were taken back, so the next one says everything anew. */
    void onRollback() {
        written = null;
    }

    /**
     * Writes the commit index if it has not travelled with a unit yet; not on a full disk, for it
     * is found again without. Nor with a term or a vote that is on its way in a unit of its own:
     * somebody waits for that one, and answers when it is durable.
     */
    public void saveCommit() {
        if (termOrVoteChanged() || applied() <= written.commit()) {
            return;
        }
        try {
            write(List.of(), applied());
        } catch (StorageException.NoSpaceException e) {
            onRollback();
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
                termOrVoteChanged() || commit > written.commit()
                        ? new io.quorate.spi.storage.HardState(latest.term(), latest.vote(), commit)
                        : null;
        CompletableFuture<Void> durable = log.append(batch, hardState);
        bytesWritten.accept(hardState == null ? bytes : bytes + HARD_STATE_BYTES);
        written = hardState == null ? written : hardState;
        if (!entries.isEmpty()) {
            cache.append(entries);
        }
        return durable;
    }

    /** The entries up to this index were applied; they are read from disk from now on. */
    public void applied(long index) {
        applied = index;
        cache.evictThrough(index);
    }

    /** See {@link RaftLog#compact}. */
    public void compact(long index) {
        log.compact(index);
    }

    public long sizeOnDisk() {
        return log.sizeOnDisk();
    }

    @Override
    public InitialState initialState() {
        return new InitialState(latest, conf);
    }

    @Override
    public List<Entry> entries(long low, long high, long maxBytes)
            throws CompactedException, UnavailableException {
        if (low <= log.baseIndex()) {
            throw new CompactedException();
        }
        if (high > log.lastIndex() + 1) {
            throw new UnavailableException();
        }
        if (cache.contains(low) && cache.contains(high - 1)) {
            return cache.read(low, high, maxBytes);
        }
        List<Entry> entries = new ArrayList<>();
        for (LogEntry entry : log.read(low, high, maxBytes)) {
            entries.add(new Entry(entry.term(), entry.index(), TYPES[entry.type()], entry.data()));
        }
        return entries;
    }

    @Override
    public long term(long index) throws CompactedException, UnavailableException {
        if (cache.contains(index)) {
            return cache.get(index).term();
        }
        if (index < log.baseIndex()) {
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
        return log.baseIndex() + 1;
    }

    @Override
    public Snapshot snapshot() throws SnapshotPendingException {
        return snapshots.create();
    }

    /**
     * Begins the log anew behind a snapshot that is in place; see {@link RaftLog#reset}.
     *
     * @throws StorageException.NoSpaceException with the log as it was
     */
    public void reset(long index, long term) {
        log.reset(index, term);
        cache.reset(index + 1);
        applied = index;
        written = log.hardState();
        latest = new HardState(written.term(), written.vote(), written.commit());
    }
}
