package io.quorate.engine.node.proposal;

import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.node.membership.ReconfigValidator;
import io.quorate.engine.node.raft.RaftLoop;
import io.quorate.engine.state.model.EtcdError;

import java.util.OptionalLong;

/**
 * Selects the error for a proposal that timed out: leader failure, lost connection, or a plain
 * timeout if the cause is unknown. Thread-safe.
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
     * Returns the most specific timeout error.
     *
     * @param deadline the deadline of the proposal, in nanoseconds of the monotonic clock
     */
    public EtcdError classify(long deadline) {
        long start = deadline - requestTimeoutNanos;
        OptionalLong elected = raft.leaderChangedAt();
        // The previous leader failed at most two election timeouts before the new one was elected.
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
