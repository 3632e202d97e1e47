package io.quorate.engine.node.membership;

import io.quorate.engine.node.peer.TransportFactory;

import java.util.Optional;

/**
 * The cluster-related settings of a member.
 *
 * @param transportFactory opens the peer transport; empty for a standalone member that never has
 *     peers
 * @param strictReconfigCheck whether to reject membership changes that endanger the quorum
 * @param maxLearners the maximum number of learners in the cluster
 * @param clusterToJoin for a new data directory, the existing cluster to which this member was
 *     added; empty to bootstrap a new cluster
 * @param forceNewCluster whether to remove all other members and continue with the local data
 * @param electionTickAdvance whether to shorten the first election timeout once peers are connected
 * @param identityStore keeps the IDs of the members' data directories
 */
public record ClusterSettings(
        Optional<TransportFactory> transportFactory,
        boolean strictReconfigCheck,
        int maxLearners,
        Optional<ExistingCluster> clusterToJoin,
        boolean forceNewCluster,
        boolean electionTickAdvance,
        IdentityStore identityStore) {
    public static final int DEFAULT_MAX_LEARNERS = 1;

    /** A single-member cluster without a peer transport. */
    public static final ClusterSettings STANDALONE =
            new ClusterSettings(
                    Optional.empty(),
                    true,
                    DEFAULT_MAX_LEARNERS,
                    Optional.empty(),
                    false,
                    true,
                    IdentityStore.NONE);
}
