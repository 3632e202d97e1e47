package io.quorate.engine.node.raft;

import io.quorate.engine.raft.RawNode;
import io.quorate.engine.raft.protocol.Entry;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Turns follower commit off for the rest of a term whose leader has restarted (ADR 46). That leader
 * may have been rolled back, and its earlier messages can still arrive and announce entries as
 * durable that it has lost.
 *
 * <p>The Raft thread publishes the last entry and then reads the restarts. Another thread records a
 * restart and then reads the last entry. So one of them sees the other's write.
 */
public final class RollbackFence {
    /** Far above the size of any cluster; only bounds the effect of invented IDs. */
    private static final int MAX_RESTARTED_PEERS = 1024;

    private final LocalRaftState raftState;

    /** By member: the last term that it may have led before its latest restart. */
    private final Map<Long, Long> termBeforeRestart = new ConcurrentHashMap<>();

    /** Creates a fence that knows of no restart. */
    public RollbackFence(LocalRaftState raftState) {
        this.raftState = raftState;
    }

    /**
     * Records that a peer has restarted. Once this returns, follower commit acts on its earlier
     * announcements only up to {@link LocalRaftState#lastEntry}. Thread-safe.
     */
    public void onPeerRestarted(long peerId) {
        long term = raftState.term();
        termBeforeRestart.values().removeIf(earlierTerm -> earlierTerm < term);
        if (termBeforeRestart.size() < MAX_RESTARTED_PEERS) {
            termBeforeRestart.merge(peerId, term, Math::max);
        }
    }

    /**
     * Publishes the last entry of a Ready, and then turns follower commit on or off. The Raft
     * thread calls this after it has published the leader and the term, and before it writes the
     * entries.
     *
     * @param nativeProtocol whether the cluster's protocol version rules out etcd members
     */
    void onReady(RawNode raft, List<Entry> entries, boolean nativeProtocol) {
        if (!entries.isEmpty()) {
            raftState.setLastEntry(entries.getLast().term(), entries.getLast().index());
        }
        raft.setFollowerCommit(nativeProtocol && hasTrustedLeader());
    }

    /** Returns whether a leader is known, and has not restarted since its term began. */
    private boolean hasTrustedLeader() {
        LocalRaftState.View view = raftState.view();
        return view.leader() != 0
                && termBeforeRestart.getOrDefault(view.leader(), 0L) < view.term();
    }
}
