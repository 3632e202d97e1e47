package io.quorate.engine.server.bootstrap;

import static io.quorate.engine.settings.ClusteringSettings.INITIAL_ADVERTISE_PEER_URLS;
import static io.quorate.engine.settings.FeatureSettings.FORCE_NEW_CLUSTER;
import static io.quorate.engine.settings.MemberSettings.NAME;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.MemberUrl;
import io.quorate.engine.node.codec.MembershipChangeCodec;
import io.quorate.engine.node.membership.ExistingCluster;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.network.ServerTls;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.membership.Membership;
import io.quorate.engine.state.model.Member;
import io.quorate.spi.discovery.InitialCluster;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StateStore;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Stops a member whose {@code --initial-cluster} lists several members, but whose data is that of a
 * cluster that never had more than one. The data decides the membership, so each listed host would
 * serve a cluster of its own.
 *
 * <p>Such a member may also be the first of a cluster that is about to grow. It therefore starts if
 * it is configured with its stored peer URL, and no other listed host runs a member. Immutable.
 */
public final class SeparateClusterCheck {
    /** Short, because the other members of a growing cluster are not running yet. */
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(2);

    private static final int BATCH_ENTRIES = 16;

    private final Map<String, List<String>> listed;
    private final LogIdentity identity;
    private final Member self;

    private SeparateClusterCheck(
            Map<String, List<String>> listed, LogIdentity identity, Member self) {
        this.listed = listed;
        this.identity = identity;
        this.self = self;
    }

    /**
     * Reads the membership from stores that no node uses yet.
     *
     * @return empty if the member need not be checked
     */
    public static Optional<SeparateClusterCheck> of(
            ServerConfig config, RaftLog log, StateStore state) {
        var listed = InitialCluster.parse(config.discovery().initialCluster(), "").peerUrls();
        LogIdentity identity = log.identity();
        if (listed.size() < 2 || identity == null || config.get(FORCE_NEW_CLUSTER)) {
            return Optional.empty();
        }
        return onlyMemberEver(log, state)
                .filter(member -> member.id() == identity.memberId())
                .map(self -> new SeparateClusterCheck(listed, identity, self));
    }

    /** A removal shows that the operator has shrunk the cluster, or has forced a new one. */
    private static Optional<Member> onlyMemberEver(RaftLog log, StateStore state) {
        Membership stored;
        try (ReadView view = state.view()) {
            stored = new Membership(view);
        }
        if (!stored.removedIds().isEmpty()) return Optional.empty();
        List<Command> changes = new ArrayList<>();
        long count = stored.members().size();
        long next = Math.max(state.applied().index(), log.baseIndex()) + 1;
        // In batches, because the first entries usually show that there are several members.
        for (; count <= 1 && next <= log.lastIndex(); next += BATCH_ENTRIES) {
            long last = Math.min(next + BATCH_ENTRIES - 1, log.lastIndex());
            for (Command change : MembershipChangeCodec.readChanges(log, next, last)) {
                if (change instanceof Command.MemberRemove) return Optional.empty();
                if (change instanceof Command.MemberAdd) count++;
                changes.add(change);
            }
        }
        if (count > 1) return Optional.empty();
        return stored.membersAfter(changes, Integer.MAX_VALUE).stream().findFirst();
    }

    /**
     * Checks that the data is that of the configured member.
     *
     * @throws ConfigException if the configuration has none of the stored peer URLs
     */
    public void requireOwnPeerUrl(ServerConfig config) {
        List<String> stored = self.peerUrls();
        List<String> advertised = MemberUrl.toStrings(config.get(INITIAL_ADVERTISE_PEER_URLS));
        List<String> own = listed.getOrDefault(config.get(NAME), List.of());
        if (own.stream().anyMatch(stored::contains)) return;
        // The list may spell the URL differently, for example with a host name.
        if (advertised.stream().anyMatch(stored::contains)
                && !INITIAL_ADVERTISE_PEER_URLS.isDefault(String.join(",", advertised))) return;
        throw refusal("its member has the peer URL %s".formatted(String.join(",", stored)));
    }

    /**
     * Asks the other listed hosts, and blocks until each has responded or timed out. Call this once
     * the peer listener serves, so that of two members that start together, at least one finds the
     * other.
     *
     * @throws ConfigException if one of them runs a member of another cluster
     */
    public void requireNoOtherCluster(ServerTls tls) {
        var probe = new ClusterProbe(PROBE_TIMEOUT, tls.peer(), /* replica= */ false);
        for (List<String> urls : listed.values()) {
            if (urls.stream().anyMatch(self.peerUrls()::contains)) continue;
            List<MemberUrl> peer =
                    urls.stream().flatMap(url -> MemberUrl.tryParse(url).stream()).toList();
            if (probe.fetchCluster(peer, /* joining= */ false).filter(this::isOther).isPresent()) {
                throw refusal(String.join(",", urls) + " runs a member of another cluster");
            }
        }
    }

    /** A copy of this data directory has the same IDs, but another peer URL. */
    private boolean isOther(ExistingCluster cluster) {
        return cluster.clusterId() != identity.clusterId()
                || cluster.members().stream()
                        .noneMatch(member -> member.peerUrls().equals(self.peerUrls()));
    }

    private ConfigException refusal(String evidence) {
        return new ConfigException(
                ("--initial-cluster lists %d members, but the data directory belongs to a single-member cluster, and %s. "
                                + "The data comes from an earlier start or a restore without that list, and the hosts would serve separate clusters. "
                                + "To form one new cluster, stop the members, and either move each data directory away, or restore the same snapshot on each host with its --name, --initial-cluster and --initial-advertise-peer-urls. "
                                + "To keep this member's data instead, list only this member in --initial-cluster, set its peer URL with \"etcdctl member update\", and add the others with \"etcdctl member add\"")
                        .formatted(listed.size(), evidence));
    }
}
