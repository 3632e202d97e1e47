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
 * @param timelineStore keeps the history that the member shares with the other of two voters (ADR
 *     50)
 * @param forcedStartStore remembers whether the previous start had {@code --force-new-cluster}
 * @param automatic whether the membership is automatic (ADR 45). The member then takes no part in
 *     Raft until {@link io.quorate.engine.node.Participation#participate} is called
 * @param witness breaks ties while the cluster has two voters (ADR 48)
 */
public record ClusterEnvironment(
        Optional<TransportFactory> transportFactory,
        Optional<ExistingCluster> clusterToJoin,
        IdentityStore identityStore,
        IdentityStore timelineStore,
        IdentityStore forcedStartStore,
        boolean automatic,
        Optional<WitnessClient> witness) {}
