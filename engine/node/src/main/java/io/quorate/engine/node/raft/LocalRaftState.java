package io.quorate.engine.node.raft;

import io.quorate.engine.node.metrics.NodeMetrics;
import io.quorate.engine.node.peer.PeerRoles.MemoryRank;
import io.quorate.engine.raft.protocol.ConfState;
import io.quorate.engine.raft.protocol.EntryId;
import io.quorate.engine.raft.protocol.HardState;
import io.quorate.spi.storage.LogPosition;

import java.util.List;
import java.util.OptionalLong;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * This member's leader, term, configuration, progress and modes. Components read them here, so that
 * they do not depend on the loops, which depend on them. Any thread may read them.
 *
 * <p>After the start, the apply loop writes the applied position, {@code LocalSpace} the space, the
 * node's periodic check the memory rank, and the Raft loop all other values. {@link RaftLoop} has a
 * table of the modes.
 */
public final class LocalRaftState {

    private final long memberId;
    private final NodeMetrics metrics;
    private final LongSupplier nanoTime;

    private volatile View view;
    private volatile LogPosition applied;
    private volatile OptionalLong leaderChangedAt = OptionalLong.empty();

    // Guarded by this.
    private LongConsumer leaderListener = _ -> {};
    private boolean stopped;

    private volatile long leaderContactAt;
    private volatile EntryId lastEntry = new EntryId(0, 0);
    private volatile boolean suspended;
    private volatile boolean alone;
    private volatile boolean servesAsLearner;
    private volatile Space space = Space.AVAILABLE;
    private volatile MemoryRank memoryRank = MemoryRank.UNKNOWN;

    /** Whether this member has room for more data. Each state adds to the previous one. */
    public enum Space {
        AVAILABLE,
        /** It is unready, refuses writes that add data, and avoids leadership. */
        OVER_LIMIT,
        /** It falls behind, and so refuses its clients. */
        NO_SNAPSHOT,
        /** It ignores appends and refuses snapshots. */
        EXHAUSTED
    }

    /**
     * A consistent view of the Raft state.
     *
     * @param leader the ID of the leader, or 0 if none is known
     * @param isLeader whether this member is the leader
     */
    public record View(long leader, boolean isLeader, long term, long commit, ConfState conf) {}

    /**
     * Creates the state of a member that knows no leader.
     *
     * @param conf the initial configuration
     * @param applied the position of the state store
     */
    public LocalRaftState(
            long memberId,
            ConfState conf,
            LogPosition applied,
            NodeMetrics metrics,
            LongSupplier nanoTime) {
        this.memberId = memberId;
        this.view = new View(0, false, 0, 0, conf);
        this.applied = applied;
        this.metrics = metrics;
        this.nanoTime = nanoTime;
    }

    public long memberId() {
        return memberId;
    }

    public View view() {
        return view;
    }

    /** Returns the ID of the leader, or 0 if none is known. */
    public long leader() {
        return view.leader;
    }

    public boolean isLeader() {
        return view.isLeader;
    }

    public long term() {
        return view.term;
    }

    /** Returns the position of the last entry that is visible to reads. */
    public LogPosition applied() {
        return applied;
    }

    /** Returns the number of entries that are committed but not yet applied. */
    public long applyBacklog() {
        return view.commit - applied.index();
    }

    /** Returns the monotonic time at which this member last saw a new leader. */
    public OptionalLong leaderChangedAt() {
        return leaderChangedAt;
    }

    /**
     * Returns whether this member has recently heard from its leader or, as the leader, from a
     * peer.
     */
    public boolean hadLeaderContactWithin(long nanos) {
        return leaderChangedAt.isPresent() && nanoTime.getAsLong() - leaderContactAt < nanos;
    }

    /** Publishes the applied position. Called by the apply loop. */
    public void setApplied(LogPosition position) {
        applied = position;
    }

    public boolean isSoleVoter() {
        return view.conf.voters().equals(List.of(memberId));
    }

    void setLeader(long leader, boolean isLeader) {
        if (leader != 0 && leader != view.leader) {
            metrics.leaderChanges.increment();
            leaderChangedAt = OptionalLong.of(nanoTime.getAsLong());
        }
        metrics.hasLeader.set(leader == 0 ? 0 : 1);
        metrics.isLeader.set(isLeader ? 1 : 0);
        view = new View(leader, isLeader, view.term, view.commit, view.conf);
        reportLeader();
    }

    /** See {@code Cluster.onLeaderChange}. */
    public synchronized void onLeaderChange(LongConsumer listener) {
        leaderListener = listener;
        reportLeader();
    }

    /** Reports no leader to the listener from now on. */
    public synchronized void onStopped() {
        stopped = true;
        reportLeader();
    }

    private synchronized void reportLeader() {
        leaderListener.accept(stopped ? 0 : view.leader);
    }

    void setHardState(HardState hardState) {
        view =
                new View(
                        view.leader,
                        view.isLeader,
                        hardState.term(),
                        hardState.commit(),
                        view.conf);
    }

    void setConf(ConfState conf) {
        view = new View(view.leader, view.isLeader, view.term, view.commit, conf);
    }

    void onLeaderContact() {
        leaderContactAt = nanoTime.getAsLong();
    }

    /** Returns the last entry of the log, which may not be durable yet. */
    public EntryId lastEntry() {
        LogPosition position = applied;
        EntryId logged = lastEntry;
        // An installed snapshot replaces the log.
        var installed = new EntryId(position.term(), position.index());
        return logged.isAtLeast(installed) ? logged : installed;
    }

    /** Records the value of {@code --replica}. */
    public void setServesAsLearner(boolean value) {
        servesAsLearner = value;
    }

    /** Returns whether this member runs with {@code --replica}, and is not a voter (ADR 47). */
    public boolean isReadReplica() {
        return servesAsLearner && !view.conf.voters().contains(memberId);
    }

    public void setSpace(Space value) {
        space = value;
    }

    public Space space() {
        return space;
    }

    public boolean isOutOfSpace() {
        return space != Space.AVAILABLE;
    }

    /** Returns whether this member has no room for appends and snapshots. */
    public boolean isReplicationPaused() {
        return space == Space.EXHAUSTED;
    }

    /**
     * Returns whether this member lacks the space to follow its leader. A leader that could not
     * hand over still has the current data, and serves it.
     */
    public boolean isRefusingClients() {
        return space.compareTo(Space.NO_SNAPSHOT) >= 0 && !isLeader() && !isSoleVoter();
    }

    public void setMemoryRank(MemoryRank value) {
        memoryRank = value;
    }

    /** Returns how this member's memory compares with that of a quorum. */
    public MemoryRank memoryRank() {
        return alone || isSoleVoter() ? MemoryRank.SUFFICIENT : memoryRank;
    }

    /** Records the last entry of the log. */
    public void setLastEntry(long term, long index) {
        lastEntry = new EntryId(term, index);
    }

    /** Returns whether a witness lets this member continue without the other voter (ADR 48). */
    public boolean isAlone() {
        return alone;
    }

    void setAlone(boolean value) {
        if (alone != value) alone = value;
    }

    /** Sets whether the member ignores its peers' messages and the passing of time. */
    public void setSuspended(boolean value) {
        suspended = value;
    }

    public boolean isSuspended() {
        return suspended;
    }
}
