package io.quorate.engine.node;

import io.quorate.engine.node.maintenance.LocalSpace;
import io.quorate.engine.node.maintenance.MaintenanceOperations;
import io.quorate.engine.node.proposal.ProposalSubmitter;
import io.quorate.engine.node.raft.LocalRaftState;
import io.quorate.engine.node.raft.RaftInbox;
import io.quorate.engine.node.raft.RaftStatusJson;
import io.quorate.engine.state.KvReader;
import io.quorate.engine.state.StateReader;
import io.quorate.engine.state.StorageReader;
import io.quorate.engine.state.StoreHash;
import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.mvcc.KvHash;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Reports this member's status and alarms, and hashes and defragments its store. Thread-safe. */
public final class Maintenance {
    private final StateReader state;
    private final LocalRaftState raftState;
    private final RaftInbox inbox;
    private final LocalSpace localSpace;
    private final ProposalSubmitter submitter;
    private final MaintenanceOperations maintenance;
    private final Cluster cluster;
    private final Supplier<Optional<String>> stallReason;

    Maintenance(
            StateReader state,
            LocalRaftState raftState,
            RaftInbox inbox,
            LocalSpace localSpace,
            ProposalSubmitter submitter,
            MaintenanceOperations maintenance,
            Cluster cluster,
            Supplier<Optional<String>> stallReason) {
        this.state = state;
        this.raftState = raftState;
        this.inbox = inbox;
        this.localSpace = localSpace;
        this.submitter = submitter;
        this.maintenance = maintenance;
        this.cluster = cluster;
        this.stallReason = stallReason;
    }

    /** Returns the current status of this member. */
    public NodeStatus status() {
        LocalRaftState.View view = raftState.view();
        return new NodeStatus(
                cluster.clusterId(),
                cluster.memberId(),
                view.leader(),
                view.term(),
                view.commit(),
                cluster.appliedIndex(),
                cluster.isLearner(),
                state.storage().sizeOnDisk(),
                state.storage().sizeInUse(),
                cluster.membership().clusterVersion().orElse(""),
                state.membership().members());
    }

    /**
     * Returns the active alarms. A member that is out of space adds a local NOSPACE alarm, which is
     * not replicated and ends with its cause.
     */
    public List<Alarm> alarms() {
        return localSpace.alarms();
    }

    /**
     * Returns a description of the stall if the log, the apply loop or the Raft loop has made no
     * progress for the request timeout, and otherwise empty. A full disk and the loss of the quorum
     * are not stalls. Never blocks.
     */
    public Optional<String> stallReason() {
        return stallReason.get();
    }

    /**
     * Hashes the keys up to a revision; see {@link KvReader#hashKv}. Blocks while it reads them.
     */
    public KvHash hashKv(long revision) {
        return maintenance.hashKv(revision);
    }

    /** Hashes the whole store; see {@link StorageReader#hash}. */
    public StoreHash hash() {
        return maintenance.hash();
    }

    /**
     * Returns the space freed by compaction to the file system. Reads continue meanwhile, and so do
     * writes unless the backend blocks its commits. A storage error stops the member.
     */
    public void defragment() {
        maintenance.defragment();
    }

    /**
     * Returns the Raft status as JSON, for debugging: term, vote, indexes and role, and on the
     * leader the progress of each member. Fails with STOPPED.
     */
    public CompletableFuture<String> raftStatusJson() {
        return inbox.status().thenApply(RaftStatusJson::of);
    }

    /** Returns the number of local proposals in flight. */
    public int pendingProposalCount() {
        return submitter.pendingCount();
    }

    /** Returns the local state store as a whole, for its size and for snapshots. */
    public StorageReader storage() {
        return state.storage();
    }
}
