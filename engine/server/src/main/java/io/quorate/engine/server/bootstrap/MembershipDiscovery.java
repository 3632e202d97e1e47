package io.quorate.engine.server.bootstrap;

import static io.quorate.engine.settings.ClusteringSettings.INITIAL_ADVERTISE_PEER_URLS;
import static io.quorate.engine.settings.ClusteringSettings.INITIAL_CLUSTER_TOKEN;
import static io.quorate.engine.settings.MemberSettings.NAME;

import static java.lang.System.Logger.Level.INFO;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.LogFields;
import io.quorate.api.common.MemberUrl;
import io.quorate.engine.node.membership.MemberIds;
import io.quorate.engine.server.config.DiscoverySelection;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.plugin.PluginCalls;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.spi.discovery.DiscoveryEnv;
import io.quorate.spi.discovery.DiscoveryException;
import io.quorate.spi.discovery.DiscoveryProvider;
import io.quorate.spi.discovery.InitialCluster;
import io.quorate.spi.discovery.MembershipSource;
import io.quorate.spi.plugin.Settings;

import java.util.List;
import java.util.Optional;

/** Resolves the initial cluster membership with the configured discovery plugin. */
public final class MembershipDiscovery {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.server");

    private MembershipDiscovery() {}

    /**
     * Returns the initial membership. Discovery is skipped for an initialized data directory, which
     * already contains the membership.
     *
     * @param isNewDataDir whether the data directory is new
     * @throws ConfigException if discovery fails or its result does not match this member
     */
    public static InitialMembership discover(
            ServerConfig config, PluginRegistry plugins, boolean isNewDataDir) {
        List<MemberUrl> peerUrls = config.get(INITIAL_ADVERTISE_PEER_URLS);
        DiscoverySelection selection = config.discovery();
        if (!isNewDataDir) {
            if (!selection.plugin().equals(DiscoverySelection.STATIC)) {
                LOG.log(
                        INFO,
                        "discovery token is ignored since cluster already initialized; valid logs"
                                + " are found",
                        LogFields.of("discovery", selection.plugin()));
            }
            return InitialMembership.alone(config);
        }
        try {
            DiscoveryProvider discovery = plugins.discovery(selection.plugin());
            DiscoveryEnv env = envFor(config, plugins, discovery);
            InitialCluster discoveredCluster =
                    PluginCalls.run(
                            "discovery",
                            discovery,
                            "resolve the initial cluster",
                            () -> discovery.discover(env));
            InitialMembership membership =
                    InitialMembership.of(discoveredCluster, config.get(NAME));
            membership.validate(peerUrls);
            return membership;
        } catch (DiscoveryException | IllegalArgumentException e) {
            throw new ConfigException(e.getMessage(), e);
        }
    }

    /**
     * Returns the source of the desired membership, if the plugin selects automatic membership.
     *
     * @throws ConfigException if the plugin is missing or rejects its settings
     */
    public static Optional<MembershipSource> openSource(
            ServerConfig config, PluginRegistry plugins) {
        DiscoveryProvider discovery = plugins.discovery(config.discovery().plugin());
        DiscoveryEnv env = envFor(config, plugins, discovery);
        return PluginCalls.configure(
                "discovery", discovery, () -> discovery.openMembershipSource(env));
    }

    private static DiscoveryEnv envFor(
            ServerConfig config, PluginRegistry plugins, DiscoveryProvider discovery) {
        return new Env(
                config.get(NAME),
                MemberUrl.toStrings(config.get(INITIAL_ADVERTISE_PEER_URLS)),
                config.get(INITIAL_CLUSTER_TOKEN),
                plugins.settings("discovery", discovery, config.discovery().settings()));
    }

    /** The environment passed to a discovery plugin. */
    private record Env(String name, List<String> peerUrls, String token, Settings settings)
            implements DiscoveryEnv {
        @Override
        public long memberId(String clusterToken) {
            return MemberIds.memberId(peerUrls, clusterToken);
        }
    }
}
