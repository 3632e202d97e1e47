package io.quorate.engine.node.proposal;

import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.node.membership.ReconfigValidator;
import io.quorate.engine.node.raft.LocalRaftState;
import io.quorate.engine.state.model.EtcdError;

import java.util.OptionalLong;

/**
 * Selects the error for a proposal that timed out: leader failure, lost connection, or a plain
 * timeout if the cause is unknown. Thread-safe.
 */
public final class TimeoutClassifier {
    private final long requestTimeoutNanos;
    private final long electionTimeoutNanos;
    private final LocalRaftState raftState;
    private final ReconfigValidator reconfigValidator;

    public TimeoutClassifier(
            NodeConfig config, LocalRaftState raftState, ReconfigValidator reconfigValidator) {
        this.requestTimeoutNanos = config.requestTimeout().toNanos();
        this.electionTimeoutNanos = config.electionTimeout().toNanos();
        this.raftState = raftState;
        this.reconfigValidator = reconfigValidator;
    }

    /**
     * Returns the most specific timeout error.
     *
     * @param deadline the deadline of the proposal, in nanoseconds of the monotonic clock
     */
    public EtcdError classify(long deadline) {
        long start = deadline - requestTimeoutNanos;
        OptionalLong electedAt = raftState.leaderChangedAt();
        // The previous leader failed at most two election timeouts before the new one was elected.
        long earliestLeaderLoss = electedAt.orElse(0) - 2 * electionTimeoutNanos;
        if (electedAt.isPresent()
                && start - earliestLeaderLoss > 0
                && start - electedAt.getAsLong() < 0) {
            return EtcdError.TIMEOUT_LEADER_FAILURE;
        }
        long leader = raftState.leader();
        boolean connected = leader == 0 || reconfigValidator.isConnectedSince(leader, start);
        return connected ? EtcdError.TIMEOUT : EtcdError.TIMEOUT_CONNECTION_LOST;
    }
}
