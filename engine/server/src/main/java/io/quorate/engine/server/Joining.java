package io.quorate.engine.server;

import io.quorate.api.listener.ConfigException;
import io.quorate.api.text.MemberUrl;
import io.quorate.engine.node.FirstStart;
import io.quorate.engine.node.MemberIds;
import io.quorate.engine.node.RunningCluster;
import io.quorate.spi.storage.Identity;

import java.time.Duration;
import java.util.Optional;

/** How a member without data comes to its cluster: founds it with others, or joins it. */
final class Joining {
    private static final Duration JOIN_TIMEOUT = Duration.ofSeconds(10);

    /**
     * A member that founds a cluster does not wait long for others that are most likely not there
     * yet.
     */
    private static final Duration FOUND_TIMEOUT = Duration.ofSeconds(1);

    private Joining() {}

    /**
     * The running cluster that a new member joins; empty when it founds one.
     *
     * @param cluster that the configuration names
     * @param stored the identity that an interrupted first start has left in the log, if any
     * @throws ConfigException when that cluster is not as the configuration says (EX-06, EX-07)
     */
    static Optional<RunningCluster> running(
            ServerConfig config,
            InitialCluster cluster,
            Secrets secrets,
            Optional<Identity> stored) {
        boolean existing = config.bootstrap().existing();
        var probe = new ClusterProbe(existing ? JOIN_TIMEOUT : FOUND_TIMEOUT, secrets.peer());
        var start = new FirstStart(stored, () -> probe.ask(cluster.urlsOfOthers(), existing));
        try {
            if (!existing) {
                start.requireNotBootstrapped(MemberIds.member(cluster.ownUrls(), cluster.token()));
                return Optional.empty();
            }
            return Optional.of(
                    start.clusterToJoin(
                            MemberUrl.texts(config.addresses().advertisePeer()),
                            cluster.urls().values(),
                            InitialCluster::same));
        } catch (IllegalArgumentException e) {
            throw new ConfigException(e.getMessage(), e);
        }
    }
}
