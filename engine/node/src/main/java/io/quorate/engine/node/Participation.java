package io.quorate.engine.node;

import io.quorate.engine.node.raft.LocalRaftState;
import io.quorate.engine.node.raft.RaftEvent;
import io.quorate.engine.node.raft.RaftInbox;
import io.quorate.engine.node.raft.RollbackFence;
import io.quorate.engine.node.raft.StallDetector;
import io.quorate.engine.node.storage.DiskSpaceMonitor;
import io.quorate.engine.raft.ElectionFloor;
import io.quorate.engine.raft.protocol.EntryId;

import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Lets automatic membership decide when this member takes part in Raft, and where it dials its
 * peers (ADR 45). Services do not get it. Thread-safe.
 */
public final class Participation {
    private final LocalRaftState raftState;
    private final RaftInbox inbox;
    private final RollbackFence rollbackFence;
    private final Optional<PeerManager> peers;
    private final DiskSpaceMonitor diskMonitor;
    private final StallDetector stallDetector;
    private final LongSupplier nanoTime;

    Participation(
            LocalRaftState raftState,
            RaftInbox inbox,
            RollbackFence rollbackFence,
            Optional<PeerManager> peers,
            DiskSpaceMonitor diskMonitor,
            StallDetector stallDetector,
            LongSupplier nanoTime) {
        this.raftState = raftState;
        this.inbox = inbox;
        this.rollbackFence = rollbackFence;
        this.peers = peers;
        this.diskMonitor = diskMonitor;
        this.stallDetector = stallDetector;
        this.nanoTime = nanoTime;
    }

    /** Returns the last entry of this member's log. */
    public EntryId lastEntry() {
        return raftState.lastEntry();
    }

    /**
     * Returns the last applied entry if this member's disk is full or it has a {@linkplain
     * Maintenance#stallReason stall}, either of which can prevent its election. Never blocks.
     */
    public Optional<EntryId> stalledAt() {
        boolean stalled =
                diskMonitor.isDiskFull()
                        || stallDetector.stallReason(nanoTime.getAsLong()).isPresent();
        var applied = raftState.applied();
        return stalled
                ? Optional.of(new EntryId(applied.term(), applied.index()))
                : Optional.empty();
    }

    /**
     * Lets a member with automatic membership take part in Raft. Returns before that takes effect.
     *
     * @param floor what it may have forgotten; replaces that of an earlier call
     */
    public void participate(Optional<ElectionFloor> floor) {
        inbox.post(new RaftEvent.Participate(floor));
    }

    /** Returns whether this member still waits for {@link #participate}. */
    public boolean isSuspended() {
        return raftState.isSuspended();
    }

    /**
     * Stops relying on what a peer has announced as durable before its restart. Call this before
     * reporting {@link #lastEntry} to it.
     */
    public void onPeerRestarted(long memberId) {
        rollbackFence.onPeerRestarted(memberId);
    }

    /** Returns whether the transport is connected to a member. */
    public boolean isConnectedTo(long memberId) {
        return peers.filter(peers -> peers.isConnected(memberId)).isPresent();
    }

    /** Dials a member at the URL where it has been found, while the membership lists others. */
    public void locate(long memberId, String peerUrl) {
        peers.ifPresent(peers -> peers.locate(memberId, peerUrl));
    }
}
