package io.quorate.engine.node.proposal;

import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.node.membership.ReconfigValidator;
import io.quorate.engine.node.raft.RaftLoop;
import io.quorate.engine.state.model.EtcdError;

import java.util.OptionalLong;

/**
 * What a member can tell about why a proposal of its own got no answer in time (SE-24): the leader
 * failed meanwhile, or is out of reach, or neither is known. Any thread.
 */
public final class TimeoutClassifier {
    private final long requestTimeoutNanos;
    private final long electionTimeoutNanos;
    private final RaftLoop raft;
    private final ReconfigValidator members;

    public TimeoutClassifier(NodeConfig config, RaftLoop raft, ReconfigValidator members) {
        this.requestTimeoutNanos = config.requestTimeout().toNanos();
        this.electionTimeoutNanos = config.electionTimeout().toNanos();
        this.raft = raft;
        this.members = members;
    }

    /**
     * @param deadline of the proposal, by the monotonic clock
     */
    public EtcdError classify(long deadline) {
        long start = deadline - requestTimeoutNanos;
        OptionalLong elected = raft.leaderChangedAt();
        // The earlier leader was not lost longer than two election time-outs before.
        long earliestLeaderLoss = elected.orElse(0) - 2 * electionTimeoutNanos;
        if (elected.isPresent()
                && start - earliestLeaderLoss > 0
                && start - elected.getAsLong() < 0) {
            return EtcdError.TIMEOUT_LEADER_FAILURE;
        }
        long leader = raft.view().leader();
        boolean connected = leader == 0 || members.isConnectedSince(leader, start);
        return connected ? EtcdError.TIMEOUT : EtcdError.TIMEOUT_CONNECTION_LOST;
    }
}
