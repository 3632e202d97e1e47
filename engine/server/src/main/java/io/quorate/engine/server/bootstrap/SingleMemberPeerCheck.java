package io.quorate.engine.server.bootstrap;

import static io.quorate.engine.settings.ClusteringSettings.INITIAL_CLUSTER_TOKEN;
import static io.quorate.engine.settings.MemberSettings.NAME;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.MemberUrl;
import io.quorate.engine.node.membership.ExistingCluster;
import io.quorate.engine.node.membership.MemberIds;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.network.ServerTls;
import io.quorate.engine.state.model.Member;
import io.quorate.spi.discovery.InitialCluster;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.spi.storage.RaftLog;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Keeps the other members of {@code --initial-cluster} from forming a cluster while a listed host
 * runs a single-member cluster. It is the counterpart of the {@link SeparateClusterCheck} on that
 * host, which cannot know of members that start later. Immutable.
 */
public final class SingleMemberPeerCheck {
    /** Short, because the other members of a new cluster are usually not running yet. */
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(1);

    private final List<List<String>> peers;
    private final long clusterId;

    private SingleMemberPeerCheck(List<List<String>> peers, long clusterId) {
        this.peers = peers;
        this.clusterId = clusterId;
    }

    /**
     * Creates the check of an initial member, from a log that no node uses yet.
     *
     * @return empty if the member has taken part in an election, or its list has no majority
     *     without one of the hosts
     */
    public static Optional<SingleMemberPeerCheck> of(ServerConfig config, RaftLog log) {
        if (log.hardState().term() > 1 || config.joinsExistingCluster()) return Optional.empty();
        Map<String, List<String>> listed =
                InitialCluster.parse(config.discovery().initialCluster(), "").peerUrls();
        if (listed.size() < 3) return Optional.empty();
        LogIdentity identity = log.identity();
        long clusterId =
                identity != null
                        ? identity.clusterId()
                        : MemberIds.clusterId(
                                MemberIds.initialMembers(listed, config.get(INITIAL_CLUSTER_TOKEN))
                                        .stream()
                                        .map(Member::id)
                                        .toList());
        List<List<String>> peers =
                listed.entrySet().stream()
                        .filter(member -> !member.getKey().equals(config.get(NAME)))
                        .map(Map.Entry::getValue)
                        .toList();
        return Optional.of(new SingleMemberPeerCheck(peers, clusterId));
    }

    /**
     * Asks the other listed hosts, and blocks until each has responded or timed out. Call this
     * before the node starts, and again once the peer listener serves, so that of two members that
     * start together, at least one finds the other.
     *
     * @throws ConfigException if one of them runs a single-member cluster
     */
    public void run(ServerTls tls) {
        var probe = new ClusterProbe(PROBE_TIMEOUT, tls.peer(), /* replica= */ false);
        for (List<String> urls : peers) {
            List<MemberUrl> peer =
                    urls.stream().flatMap(url -> MemberUrl.tryParse(url).stream()).toList();
            if (probe.fetchCluster(peer, /* joining= */ false).filter(this::isSingle).isPresent()) {
                throw new ConfigException(
                        ("--initial-cluster lists %s, which already runs a single-member cluster, so the hosts would serve separate clusters. "
                                        + "To keep that member's data, move this member's data directory away, add the member with \"etcdctl member add\", and start it with the settings that the command prints. "
                                        + "To form a new cluster instead, stop that member and move its data directory away")
                                .formatted(String.join(",", urls)));
            }
        }
    }

    /** A member of this cluster also lists only one member while it applies its first entries. */
    private boolean isSingle(ExistingCluster cluster) {
        return cluster.clusterId() != clusterId && cluster.members().size() == 1;
    }
}
