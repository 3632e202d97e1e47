package io.quorate.engine.server.bootstrap;

import static io.quorate.engine.settings.ClusteringSettings.INITIAL_ADVERTISE_PEER_URLS;
import static io.quorate.engine.settings.SiteSettings.REPLICA;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.MemberUrl;
import io.quorate.engine.node.membership.ExistingCluster;
import io.quorate.engine.node.membership.FirstStartValidator;
import io.quorate.engine.node.membership.MemberIds;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.network.ServerTls;
import io.quorate.engine.state.model.Member;
import io.quorate.spi.storage.LogIdentity;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/** Decides whether a member without data bootstraps a new cluster or joins a running one. */
public final class ClusterJoiner {
    private static final Duration JOIN_TIMEOUT = Duration.ofSeconds(10);

    /** Short, because the other members of a new cluster are usually not running yet. */
    private static final Duration BOOTSTRAP_TIMEOUT = Duration.ofSeconds(1);

    private ClusterJoiner() {}

    /**
     * Returns the running cluster to join, or empty if the member bootstraps a new one.
     *
     * @param membership the configured initial membership
     * @param storedIdentity the identity that an interrupted first start left in the log, if any
     * @throws ConfigException if the running cluster does not match the configuration
     */
    public static Optional<ExistingCluster> findRunningCluster(
            ServerConfig config,
            InitialMembership membership,
            ServerTls tls,
            Optional<LogIdentity> storedIdentity) {
        boolean joinExisting = config.joinsExistingCluster();
        if (config.get(REPLICA) && !joinExisting) {
            throw new ConfigException(
                    "a replica cannot be an initial member; add it to a running cluster with \"etcdctl member add --learner\", and start it with the printed settings");
        }
        var probe =
                new ClusterProbe(
                        joinExisting ? JOIN_TIMEOUT : BOOTSTRAP_TIMEOUT,
                        tls.peer(),
                        config.get(REPLICA));
        Optional<ExistingCluster> running =
                joinExisting
                        ? probe.fetchCluster(membership.remotePeerUrls(), true)
                        : Optional.empty();
        var validator =
                new FirstStartValidator(
                        storedIdentity,
                        () ->
                                joinExisting
                                        ? running
                                        : probe.fetchCluster(membership.remotePeerUrls(), false));
        try {
            if (!joinExisting) {
                validator.requireNotBootstrapped(
                        MemberIds.memberId(membership.localPeerUrls(), membership.token()));
                return Optional.empty();
            }
            List<String> ownUrls = MemberUrl.toStrings(config.get(INITIAL_ADVERTISE_PEER_URLS));
            ExistingCluster cluster =
                    validator.clusterToJoin(
                            ownUrls,
                            running.flatMap(found -> currentPeerUrls(config, found, ownUrls))
                                    .orElse(membership.peerUrlsByName().values()),
                            InitialMembership::isSameUrlSet);
            // An interrupted first start has passed this check.
            if (config.get(REPLICA) && storedIdentity.isEmpty()) requireLearner(cluster, ownUrls);
            return Optional.of(cluster);
        } catch (IllegalArgumentException e) {
            throw new ConfigException(e.getMessage(), e);
        }
    }

    /**
     * Returns the peer URLs of a cluster's members, if they need not equal the configured ones. The
     * secret has proved that it is the right cluster, and other hosts may be joining it too.
     */
    private static Optional<Collection<List<String>>> currentPeerUrls(
            ServerConfig config, ExistingCluster cluster, List<String> ownUrls) {
        List<List<String>> urls = cluster.members().stream().map(Member::peerUrls).toList();
        return config.derivesPeerTlsFromSecret()
                        && config.listensForPeersWithTls()
                        && urls.stream()
                                .anyMatch(each -> InitialMembership.isSameUrlSet(ownUrls, each))
                ? Optional.of(urls)
                : Optional.empty();
    }

    private static void requireLearner(ExistingCluster cluster, List<String> ownUrls) {
        for (Member member : cluster.members()) {
            if (member.learner() || !InitialMembership.isSameUrlSet(ownUrls, member.peerUrls())) {
                continue;
            }
            // The removal needs a quorum, which one of two voters is not.
            boolean isInQuorum = cluster.members().stream().filter(m -> !m.learner()).count() == 2;
            String firstStep =
                    isInQuorum ? "start it once without --replica to restore the quorum, " : "";
            throw new ConfigException(
                    "member %x was added as a voter, but --replica needs a learner; %srun \"etcdctl member remove %1$x\", add it again with --learner, and start it with an empty data directory"
                            .formatted(member.id(), firstStep));
        }
    }

    /** Returns whether another initial member is running. */
    static boolean isAnyPeerRunning(InitialMembership membership, ServerTls tls) {
        return new ClusterProbe(JOIN_TIMEOUT, tls.peer(), /* replica= */ false)
                .fetchCluster(membership.remotePeerUrls(), /* joining= */ false)
                .isPresent();
    }
}
