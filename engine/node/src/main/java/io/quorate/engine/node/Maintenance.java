package io.quorate.engine.node;

import io.quorate.engine.node.raft.LocalRaftState;
import io.quorate.engine.node.raft.RaftStatusJson;
import io.quorate.engine.state.KvReader;
import io.quorate.engine.state.StorageReader;
import io.quorate.engine.state.StoreHash;
import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.mvcc.KvHash;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Reports this member's status and alarms, and hashes and defragments its store. Thread-safe. */
public final class Maintenance {
    private final NodeComponents node;
    private final Cluster cluster;

    Maintenance(NodeComponents node, Cluster cluster) {
        this.node = node;
        this.cluster = cluster;
    }

    /** Returns the current status of this member. */
    public NodeStatus status() {
        LocalRaftState.View view = node.raftState.view();
        return new NodeStatus(
                node.identity.clusterId(),
                node.identity.memberId(),
                view.leader(),
                view.term(),
                view.commit(),
                cluster.appliedIndex(),
                cluster.isLearner(),
                node.state.storage().sizeOnDisk(),
                node.state.storage().sizeInUse(),
                cluster.membership().clusterVersion().orElse(""),
                node.state.membership().members());
    }

    /**
     * Returns the active alarms. A member that is out of space adds a local NOSPACE alarm, which is
     * not replicated and ends with its cause.
     */
    public List<Alarm> alarms() {
        return node.localSpace.alarms();
    }

    /**
     * Returns a description of the stall if the log, the apply loop or the Raft loop has made no
     * progress for the request timeout, and otherwise empty. A full disk and the loss of the quorum
     * are not stalls. Never blocks.
     */
    public Optional<String> stallReason() {
        return node.shutdown.isStopping()
                ? Optional.empty()
                : node.stallDetector.stallReason(node.nanoTime.getAsLong());
    }

    /**
     * Hashes the keys up to a revision; see {@link KvReader#hashKv}. Blocks while it reads them.
     */
    public KvHash hashKv(long revision) {
        return node.maintenance.hashKv(revision);
    }

    /** Hashes the whole store; see {@link StorageReader#hash}. */
    public StoreHash hash() {
        return node.maintenance.hash();
    }

    /**
     * Returns the space freed by compaction to the file system. Reads continue meanwhile, and so do
     * writes unless the backend blocks its commits. A storage error stops the member.
     */
    public void defragment() {
        node.maintenance.defragment();
    }

    /**
     * Returns the Raft status as JSON, for debugging: term, vote, indexes and role, and on the
     * leader the progress of each member. Fails with STOPPED.
     */
    public CompletableFuture<String> raftStatusJson() {
        return node.inbox.status().thenApply(RaftStatusJson::of);
    }

    /** Returns the number of local proposals in flight. */
    public int pendingProposalCount() {
        return node.submitter.pendingCount();
    }

    /** Returns the local state store as a whole, for its size and for snapshots. */
    public StorageReader storage() {
        return node.state.storage();
    }
}
