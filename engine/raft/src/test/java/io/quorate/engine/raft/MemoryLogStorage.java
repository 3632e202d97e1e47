package io.quorate.engine.raft;

import io.quorate.engine.raft.protocol.ConfState;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.EntryId;
import io.quorate.engine.raft.protocol.HardState;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.Snapshot;

import java.util.ArrayList;
import java.util.List;

/** A stable log in memory, which outlives the nodes that use it. */
public final class MemoryLogStorage implements LogStorage {
    private HardState hardState = HardState.EMPTY;
    private Snapshot snapshot = Snapshot.NONE;
    // The entry before the first one held; entries.get(i) has index before.index + 1 + i.
    private EntryId base = new EntryId(0, 0);
    private final List<Entry> entries = new ArrayList<>();
    private boolean snapshotPending;

    @Override
    public InitialState initialState() {
        return new InitialState(hardState, snapshot.conf());
    }

    @Override
    public List<Entry> entries(long low, long high, long maxBytes)
            throws CompactedException, UnavailableException {
        if (low <= base.index()) throw new CompactedException();
        if (high > lastIndex() + 1) throw new UnavailableException();
        int from = (int) (low - base.index() - 1);
        int to = (int) (high - base.index() - 1);
        return List.copyOf(Entry.limit(entries.subList(from, to), maxBytes));
    }

    @Override
    public long term(long index) throws CompactedException, UnavailableException {
        if (index < base.index()) throw new CompactedException();
        if (index > lastIndex()) throw new UnavailableException();
        if (index == base.index()) return base.term();
        return entries.get((int) (index - base.index() - 1)).term();
    }

    @Override
    public long lastIndex() {
        return base.index() + entries.size();
    }

    @Override
    public long firstIndex() {
        return base.index() + 1;
    }

    @Override
    public Snapshot snapshot() throws SnapshotPendingException {
        if (snapshotPending) throw new SnapshotPendingException();
        return snapshot;
    }

    public void setSnapshotPending(boolean pending) {
        snapshotPending = pending;
    }

    public HardState hardState() {
        return hardState;
    }

    public void setHardState(HardState newHardState) {
        hardState = newHardState;
    }

    /** Appends entries, dropping what stands from the first of them on. */
    void append(List<Entry> newEntries) {
        for (var entry : newEntries) {
            if (entry.index() <= base.index()) continue;
            if (entry.index() > lastIndex() + 1) {
                throw new IllegalStateException("a gap before entry " + entry.index());
            }
            int position = (int) (entry.index() - base.index() - 1);
            while (entries.size() > position) entries.removeLast();
            entries.add(entry);
        }
    }

    /** The log becomes this snapshot. */
    public void applySnapshot(Snapshot newSnapshot) {
        if (!snapshot.isEmpty() && newSnapshot.index() <= snapshot.index()) {
            throw new IllegalStateException("snapshot is older than the one here");
        }
        snapshot = newSnapshot;
        base = new EntryId(newSnapshot.term(), newSnapshot.index());
        entries.clear();
    }

    /** Notes a snapshot of this member's own state; the log stays. */
    void createSnapshot(long index, ConfState conf, byte[] data) {
        try {
            snapshot = new Snapshot(index, term(index), conf, data);
        } catch (CompactedException | UnavailableException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Drops entries up to this index. */
    void compact(long index) {
        try {
            long term = term(index);
            entries.subList(0, (int) (index - base.index())).clear();
            base = new EntryId(term, index);
        } catch (CompactedException | UnavailableException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Stores what a STORAGE_APPEND message carries. */
    public void store(Message append) {
        var stored = new HardState(append.term(), append.vote(), append.commit());
        if (!stored.isEmpty()) hardState = stored;
        if (append.snapshot() != null) applySnapshot(append.snapshot());
        append(append.entries());
    }
}
