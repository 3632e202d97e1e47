package io.quorate.engine.server.bootstrap;

import io.quorate.api.common.MemberUrl;
import io.quorate.api.http.server.ConfigException;
import io.quorate.engine.node.membership.ExistingCluster;
import io.quorate.engine.node.membership.FirstStartValidator;
import io.quorate.engine.node.membership.MemberIds;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.network.ServerTls;
import io.quorate.spi.storage.LogIdentity;

import java.time.Duration;
import java.util.Optional;

/** How a member without data comes to its cluster: founds it with others, or joins it. */
public final class ClusterJoiner {
    private static final Duration JOIN_TIMEOUT = Duration.ofSeconds(10);

    /**
     * A member that founds a cluster does not wait long for others that are most likely not there
     * yet.
     */
    private static final Duration BOOTSTRAP_TIMEOUT = Duration.ofSeconds(1);

    private ClusterJoiner() {}

    /**
     * The running cluster that a new member joins; empty when it founds one.
     *
     * @param cluster that the configuration names
     * @param stored the identity that an interrupted first start has left in the log, if any
     * @throws ConfigException when that cluster is not as the configuration says (EX-06, EX-07)
     */
    public static Optional<ExistingCluster> findRunningCluster(
            ServerConfig config,
            InitialMembership cluster,
            ServerTls tls,
            Optional<LogIdentity> stored) {
        boolean existing = config.bootstrap().existing();
        var probe = new ClusterProbe(existing ? JOIN_TIMEOUT : BOOTSTRAP_TIMEOUT, tls.peer());
        var firstStart =
                new FirstStartValidator(
                        stored, () -> probe.fetch(cluster.remotePeerUrls(), existing));
        try {
            if (!existing) {
                firstStart.requireNotBootstrapped(
                        MemberIds.member(cluster.localPeerUrls(), cluster.token()));
                return Optional.empty();
            }
            return Optional.of(
                    firstStart.clusterToJoin(
                            MemberUrl.toStrings(config.addresses().advertisePeer()),
                            cluster.urls().values(),
                            InitialMembership::isSameUrlSet));
        } catch (IllegalArgumentException e) {
            throw new ConfigException(e.getMessage(), e);
        }
    }
}
