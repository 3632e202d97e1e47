package io.quorate.engine.node.witness;

import com.google.protobuf.ByteString;

import io.quorate.engine.raft.protocol.EntryId;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The history that one of two voters is on (ADR 50). As in PostgreSQL, a member forks a new
 * timeline before it continues without its peer. Immutable.
 *
 * <p>The encoding has the components in order, big-endian.
 *
 * @param peerId the other voter, or 0 for {@link #NONE}
 * @param diverged whether the peer is known to have another history
 * @param generation the number of forks since the root
 * @param forks the last {@link #MAX_FORKS} of them, oldest first
 */
record Timeline(long peerId, boolean diverged, long generation, List<Fork> forks) {
    /** The ID of the timeline on which two voters start. */
    static final long ROOT_ID = 1;

    /** The state of a member that has not met a peer that keeps a timeline. */
    static final Timeline NONE = root(0);

    static final int MAX_FORKS = 256;

    private static final int HEADER_BYTES = 2 * Long.BYTES + 1;
    private static final int FORK_BYTES = 4 * Long.BYTES;

    /**
     * The start of a timeline.
     *
     * @param id random, and greater than {@link #ROOT_ID}
     * @param term the term of the member that forked it
     * @param lastEntry the end of that member's log
     */
    record Fork(long id, long term, EntryId lastEntry) {
        /**
         * Returns whether the member that forked had the committed entries of another log, and
         * cannot lead any of its terms a second time.
         */
        boolean covers(EntryId committed, EntryId last) {
            return lastEntry.isAtLeast(committed)
                    && lastEntry.index() >= committed.index()
                    && term >= last.term();
        }
    }

    static Timeline root(long peerId) {
        return new Timeline(peerId, false, 0, List.of());
    }

    long id() {
        return forks.isEmpty() ? ROOT_ID : forks.getLast().id;
    }

    Timeline fork(Fork next) {
        var kept = new ArrayList<>(forks);
        if (kept.size() == MAX_FORKS) kept.removeFirst();
        kept.add(next);
        return new Timeline(peerId, diverged, generation + 1, List.copyOf(kept));
    }

    Timeline asDiverged() {
        return new Timeline(peerId, true, generation, forks);
    }

    Timeline withPeer(long id) {
        return new Timeline(id, diverged, generation, forks);
    }

    /** Returns whether another timeline is this one or an ancestor, or is too old to tell. */
    boolean includes(Timeline other) {
        if (other.generation > generation) return false;
        int next = indexOfForkFrom(other);
        return next == 0 || forks.get(next - 1).id == other.id();
    }

    /** Returns the fork that has ended an ancestor, or else the oldest one that is kept. */
    Fork forkFrom(Timeline ancestor) {
        return forks.get(indexOfForkFrom(ancestor));
    }

    private int indexOfForkFrom(Timeline ancestor) {
        return (int) Math.max(0, forks.size() - (generation - ancestor.generation));
    }

    ByteString encode() {
        ByteBuffer out = ByteBuffer.allocate(HEADER_BYTES + forks.size() * FORK_BYTES);
        out.putLong(peerId).put((byte) (diverged ? 1 : 0)).putLong(generation);
        for (Fork fork : forks) {
            out.putLong(fork.id).putLong(fork.term);
            out.putLong(fork.lastEntry.term()).putLong(fork.lastEntry.index());
        }
        return ByteString.copyFrom(out.array());
    }

    /**
     * Decodes a timeline.
     *
     * @throws IllegalArgumentException if the bytes are malformed
     */
    static Timeline decode(ByteBuffer in) {
        if (in.remaining() < HEADER_BYTES) throw new IllegalArgumentException("truncated timeline");
        long peerId = in.getLong();
        boolean diverged = in.get() != 0;
        long generation = in.getLong();
        if (generation < 0 || in.remaining() != Math.min(generation, MAX_FORKS) * FORK_BYTES) {
            throw new IllegalArgumentException("timeline has an invalid length");
        }
        List<Fork> forks = new ArrayList<>();
        while (in.hasRemaining()) {
            forks.add(
                    new Fork(in.getLong(), in.getLong(), new EntryId(in.getLong(), in.getLong())));
        }
        return new Timeline(peerId, diverged, generation, List.copyOf(forks));
    }
}
