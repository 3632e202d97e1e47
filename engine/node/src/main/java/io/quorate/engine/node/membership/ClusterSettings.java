package io.quorate.engine.node.membership;

import io.quorate.engine.node.peer.TransportFactory;

import java.util.Optional;

/**
 * How a replica is one of several.
 *
 * @param transportFactory the way to the others; empty for a cluster of one that stays so
 * @param strictReconfigCheck whether membership changes that endanger the quorum are refused
 *     (RC-01)
 * @param maxLearners learners that the cluster may have at once (RC-06)
 * @param join for a new data directory: the running cluster that knows this member; empty to found
 *     one
 * @param forceNewCluster whether to go on alone with the data that is there (RC-11)
 * @param electionTickAdvance whether a start that reaches the others shortens its first wait for a
 *     leader (RA-06)
 */
public record ClusterSettings(
        Optional<TransportFactory> transportFactory,
        boolean strictReconfigCheck,
        int maxLearners,
        Optional<ExistingCluster> join,
        boolean forceNewCluster,
        boolean electionTickAdvance) {
    public static final int DEFAULT_MAX_LEARNERS = 1;

    /** A cluster of one without a network. */
    public static final ClusterSettings STANDALONE =
            new ClusterSettings(
                    Optional.empty(), true, DEFAULT_MAX_LEARNERS, Optional.empty(), false, true);

    /** As etcd's defaults, over a network. */
    public static ClusterSettings withTransport(TransportFactory transportFactory) {
        return new ClusterSettings(
                Optional.of(transportFactory),
                true,
                DEFAULT_MAX_LEARNERS,
                Optional.empty(),
                false,
                true);
    }
}
