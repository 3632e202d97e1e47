package io.quorate.engine.raft;

import io.quorate.engine.raft.protocol.ConfState;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.EntryId;
import io.quorate.engine.raft.protocol.HardState;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.Snapshot;

import java.util.ArrayList;
import java.util.List;

/** In-memory stable storage that survives restarts of a node. */
final class MemoryLogStorage implements LogStorage {
    private HardState hardState = HardState.EMPTY;
    private Snapshot snapshot = Snapshot.NONE;
    // The entry preceding the first stored one; entries.get(i) has the index base.index() + 1 + i.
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

    void setSnapshotPending(boolean pending) {
        snapshotPending = pending;
    }

    HardState hardState() {
        return hardState;
    }

    void setHardState(HardState newHardState) {
        hardState = newHardState;
    }

    /** Appends entries, truncating the log at the first of them. */
    void append(List<Entry> newEntries) {
        for (var entry : newEntries) {
            if (entry.index() <= base.index()) continue;
            if (entry.index() > lastIndex() + 1) {
                throw new IllegalStateException("gap before entry " + entry.index());
            }
            int position = (int) (entry.index() - base.index() - 1);
            while (entries.size() > position) entries.removeLast();
            entries.add(entry);
        }
    }

    /** Replaces the log with a snapshot. */
    void applySnapshot(Snapshot newSnapshot) {
        if (!snapshot.isEmpty() && newSnapshot.index() <= snapshot.index()) {
            throw new IllegalStateException("the snapshot is out of date");
        }
        snapshot = newSnapshot;
        base = new EntryId(newSnapshot.term(), newSnapshot.index());
        entries.clear();
    }

    /** Records a snapshot of the local state without compacting the log. */
    void createSnapshot(long index, ConfState conf, byte[] data) {
        try {
            snapshot = new Snapshot(index, term(index), conf, data);
        } catch (CompactedException | UnavailableException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Discards the entries up to and including an index. */
    void compact(long index) {
        try {
            long term = term(index);
            entries.subList(0, (int) (index - base.index())).clear();
            base = new EntryId(term, index);
        } catch (CompactedException | UnavailableException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Persists the content of a STORAGE_APPEND message. */
    void store(Message append) {
        var newHardState = new HardState(append.term(), append.vote(), append.commit());
        if (!newHardState.isEmpty()) hardState = newHardState;
        if (append.snapshot() != null) applySnapshot(append.snapshot());
        append(append.entries());
    }
}
