package io.quorate.engine.node.membership;

import io.quorate.engine.node.peer.TransportFactory;

import java.util.Optional;

/**
 * How a member reaches its cluster, and recognizes it.
 *
 * @param transportFactory opens the peer transport; empty for a standalone member that never has
 *     peers
 * @param clusterToJoin for a new data directory, the existing cluster to which this member was
 *     added; empty to bootstrap a new cluster
 * @param identityStore keeps the IDs of the members' data directories
 * @param automatic whether the membership is automatic (ADR 45). The member then takes no part in
 *     Raft until {@link io.quorate.engine.node.Cluster#participate} is called
 */
public record ClusterEnvironment(
        Optional<TransportFactory> transportFactory,
        Optional<ExistingCluster> clusterToJoin,
        IdentityStore identityStore,
        boolean automatic) {

    /** Creates the environment of a member whose membership the operator manages. */
    public ClusterEnvironment(
            Optional<TransportFactory> transportFactory,
            Optional<ExistingCluster> clusterToJoin,
            IdentityStore identityStore) {
        this(transportFactory, clusterToJoin, identityStore, false);
    }

    /** A single-member cluster without a peer transport. */
    public static final ClusterEnvironment STANDALONE =
            new ClusterEnvironment(Optional.empty(), Optional.empty(), IdentityStore.NONE);
}
