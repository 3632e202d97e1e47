package io.quorate.engine.node;

import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.node.metrics.AppendStatistics;
import io.quorate.engine.node.peer.PeerClient;
import io.quorate.engine.node.peer.PeerRoles;
import io.quorate.engine.node.peer.TransportPeerClient;
import io.quorate.engine.node.raft.LeadershipTransfer;
import io.quorate.engine.node.raft.LocalRaftState;
import io.quorate.engine.node.witness.WitnessController;
import io.quorate.engine.node.witness.WitnessStatus;
import io.quorate.engine.state.MembershipReader;
import io.quorate.engine.state.StateReader;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.spi.storage.LogIdentity;

import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/** This member's view of the cluster, and changes to its leadership and membership. Thread-safe. */
public final class Cluster {
    private final NodeConfig config;
    private final LongSupplier nanoTime;
    private final StateReader state;
    private final LogIdentity identity;
    private final LocalRaftState raftState;
    private final PeerRoles roles;
    private final Optional<PeerManager> peers;
    private final AppendStatistics appendStatistics;
    private final LeadershipTransfer leadershipTransfer;
    private final Optional<WitnessController> witness;
    private final TransportPeerClient peerClient;
    private final MembershipChanges changes;

    Cluster(
            NodeConfig config,
            LongSupplier nanoTime,
            StateReader state,
            LogIdentity identity,
            LocalRaftState raftState,
            PeerRoles roles,
            Optional<PeerManager> peers,
            AppendStatistics appendStatistics,
            LeadershipTransfer leadershipTransfer,
            Optional<WitnessController> witness,
            TransportPeerClient peerClient,
            MembershipChanges changes) {
        this.config = config;
        this.nanoTime = nanoTime;
        this.state = state;
        this.identity = identity;
        this.raftState = raftState;
        this.roles = roles;
        this.peers = peers;
        this.appendStatistics = appendStatistics;
        this.leadershipTransfer = leadershipTransfer;
        this.witness = witness;
        this.peerClient = peerClient;
        this.changes = changes;
    }

    /** Returns the cluster ID, unsigned. */
    public long clusterId() {
        return identity.clusterId();
    }

    /** Returns the member ID, unsigned. */
    public long memberId() {
        return identity.memberId();
    }

    /** Returns the current Raft term. */
    public long term() {
        return raftState.term();
    }

    /** Returns the ID of the leader, or 0 if none is known. */
    public long leader() {
        return raftState.leader();
    }

    /**
     * Sets the listener that receives {@link #leader} now and whenever it may have changed, and 0
     * when the member stops. It runs on the Raft thread, and must neither block nor throw.
     */
    public void onLeaderChange(LongConsumer listener) {
        raftState.onLeaderChange(listener);
    }

    /**
     * Returns whether this member knows a leader or is within the time allowed for an election.
     * That time ends two election timeouts after the last contact with the previous leader, which
     * is how long an etcd follower may still regard it as the leader. A request that requires a
     * leader is accepted while this is true, and waits for the election like any other.
     */
    public boolean expectsLeader() {
        return leader() != 0 || raftState.hadLeaderContactWithin(2 * electionTimeout().toNanos());
    }

    /**
     * Returns the time since this member learned of the latest leader, or empty if it has not seen
     * one.
     */
    public Optional<Duration> leaderAge() {
        OptionalLong electedAt = raftState.leaderChangedAt();
        return electedAt.isEmpty()
                ? Optional.empty()
                : Optional.of(Duration.ofNanos(nanoTime.getAsLong() - electedAt.getAsLong()));
    }

    /** Returns the minimum time without a leader after which this member campaigns. */
    public Duration electionTimeout() {
        return config.electionTimeout();
    }

    /** Returns the timeout of proposals and linearizable reads. */
    public Duration requestTimeout() {
        return config.requestTimeout();
    }

    /** Returns whether this member is a learner in its applied configuration. */
    public boolean isLearner() {
        return raftState.view().conf().learners().contains(identity.memberId());
    }

    /** Returns whether this member runs with {@code --replica}, and is not a voter. */
    public boolean isReplica() {
        return raftState.isReadReplica();
    }

    /** Returns whether this member lacks disk space or memory that the others may have. */
    public boolean isOutOfSpace() {
        return raftState.isOutOfSpace();
    }

    /** Returns this member's leader priority, from 0 to 100; 0 while it is unfit to lead. */
    public int leaderPriority() {
        return roles.local().priority();
    }

    /**
     * Returns the IDs of the running voters that this member has yet to connect to after its start.
     * Until it is empty, the loss of another member may end the quorum. It then stays empty.
     */
    public Set<Long> missingVoters() {
        return peers.map(PeerManager::missingVoters).orElse(Set.of());
    }

    /** Returns the status of the witness, or empty if this member has none. */
    public Optional<WitnessStatus> witnessStatus() {
        return witness.map(WitnessController::status);
    }

    /**
     * Returns whether this member is a quorum by itself, because it holds the witness. Unlike
     * {@link #witnessStatus}, this does not lag by up to a tick.
     */
    public boolean isAlone() {
        return raftState.isAlone();
    }

    /** Returns the highest log index known to be committed. */
    public long committedIndex() {
        return raftState.view().commit();
    }

    /** Returns the highest log index that is visible to reads. */
    public long appliedIndex() {
        return raftState.applied().index();
    }

    /** Returns the members and the cluster version in the local state. */
    public MembershipReader membership() {
        return state.membership();
    }

    /** Returns the cluster protocol version that this member has applied. */
    public int protocolVersion() {
        return state.protocol().version();
    }

    /**
     * Checks that a membership change does not endanger the quorum, and proposes it. The future
     * fails with the error of the check, or else completes as for {@link Kv#propose(Command,
     * Caller)}.
     *
     * <p>Only the leader knows a learner's progress, so other members forward a promotion to it.
     * They fail with NO_LEADER if none is elected in time, and with TIMEOUT if it is unreachable.
     *
     * @param change a MemberAdd, MemberRemove, MemberUpdate or MemberPromote
     */
    public CompletableFuture<Result> reconfigure(Command change) {
        return reconfigure(change, "");
    }

    /**
     * Proposes a membership change like {@link #reconfigure(Command)}.
     *
     * @param token the caller's auth token, which the leader verifies if the request is forwarded;
     *     empty for none
     */
    public CompletableFuture<Result> reconfigure(Command change, String token) {
        return changes.propose(change, token);
    }

    /**
     * Transfers leadership. The future completes when this member sees the target as leader, or
     * fails with NOT_LEADER, BAD_LEADER_TRANSFEREE, TIMEOUT_LEADER_TRANSFER or STOPPED.
     *
     * @param target the ID of a voting member
     */
    public CompletableFuture<Void> moveLeader(long target) {
        return leadershipTransfer.transferTo(target);
    }

    /** Returns the client for requests to other members. The caller must not close it. */
    public PeerClient peerClient() {
        return peerClient;
    }

    /** Returns the statistics of sent and received append messages. */
    public AppendStatistics appendStatistics() {
        return appendStatistics;
    }
}
