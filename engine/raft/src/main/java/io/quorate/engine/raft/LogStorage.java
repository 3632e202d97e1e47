package io.quorate.engine.raft;

import io.quorate.engine.raft.protocol.ConfState;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.HardState;
import io.quorate.engine.raft.protocol.Snapshot;

import java.util.List;

/**
 * Read access to the stable part of the log. Called only by the thread that drives the {@link
 * RawNode}.
 */
public interface LogStorage {
    /** Returns the stored hard state and configuration. */
    InitialState initialState();

    /**
     * Returns the entries {@code [low, high)}, limited to {@code maxBytes} of data but at least
     * one.
     *
     * @throws CompactedException if {@code low} is less than {@link #firstIndex()}
     * @throws UnavailableException if {@code high} is greater than {@link #lastIndex()} + 1
     */
    List<Entry> entries(long low, long high, long maxBytes)
            throws CompactedException, UnavailableException;

    /**
     * Returns the term of an entry in {@code [firstIndex - 1, lastIndex]}.
     *
     * @throws CompactedException if the index is below that range
     * @throws UnavailableException if the index is above that range
     */
    long term(long index) throws CompactedException, UnavailableException;

    /** Returns the index of the last stable entry, or of the snapshot if there are no entries. */
    long lastIndex();

    /**
     * Returns the index of the first available entry, or the snapshot index plus one if there are
     * no entries.
     */
    long firstIndex();

    /**
     * Returns the latest snapshot.
     *
     * @throws SnapshotPendingException if none is ready yet; Raft retries later
     */
    Snapshot snapshot() throws SnapshotPendingException;

    /** The state from which a node starts. */
    record InitialState(HardState hardState, ConfState conf) {}

    /** The requested entry has been compacted. */
    final class CompactedException extends Exception {
        private static final long serialVersionUID = 1;

        public CompactedException() {
            super("requested index is unavailable due to compaction", null, false, false);
        }
    }

    /** The requested entry does not exist yet. */
    final class UnavailableException extends Exception {
        private static final long serialVersionUID = 1;

        public UnavailableException() {
            super("requested entry at index is unavailable", null, false, false);
        }
    }

    /** The snapshot is still being created. */
    final class SnapshotPendingException extends Exception {
        private static final long serialVersionUID = 1;

        public SnapshotPendingException() {
            super("snapshot is temporarily unavailable", null, false, false);
        }
    }
}
