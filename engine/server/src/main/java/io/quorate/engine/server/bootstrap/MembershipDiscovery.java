package io.quorate.engine.server.bootstrap;

import static java.lang.System.Logger.Level.INFO;

import io.quorate.api.common.LogFields;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.http.server.ConfigException;
import io.quorate.engine.node.membership.MemberIds;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.config.ServerConfig.Bootstrap;
import io.quorate.engine.server.plugin.PluginCalls;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.spi.discovery.DiscoveryEnv;
import io.quorate.spi.discovery.DiscoveryException;
import io.quorate.spi.discovery.DiscoveryProvider;
import io.quorate.spi.discovery.InitialCluster;
import io.quorate.spi.plugin.Settings;

import java.util.List;

/** Resolves the initial cluster membership with the configured discovery plugin. */
public final class MembershipDiscovery {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.server");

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
        List<MemberUrl> peerUrls = config.addresses().advertisePeer();
        Bootstrap bootstrap = config.bootstrap();
        if (!isNewDataDir) {
            if (!bootstrap.discovery().equals(Bootstrap.STATIC)) {
                LOG.log(
                        INFO,
                        "discovery token is ignored since cluster already initialized; valid logs"
                                + " are found",
                        LogFields.of("discovery", bootstrap.discovery()));
            }
            return InitialMembership.of(config.name(), peerUrls, bootstrap.token());
        }
        try {
            DiscoveryProvider discovery = plugins.discovery(bootstrap.discovery());
            var env =
                    new Env(
                            config.name(),
                            MemberUrl.toStrings(peerUrls),
                            bootstrap.token(),
                            new Settings("discovery " + discovery.name(), bootstrap.settings()));
            InitialCluster discoveredCluster =
                    PluginCalls.run(
                            "discovery",
                            discovery,
                            "resolve the initial cluster",
                            () -> discovery.discover(env));
            InitialMembership membership = InitialMembership.of(discoveredCluster, config.name());
            membership.validate(peerUrls);
            return membership;
        } catch (DiscoveryException | IllegalArgumentException e) {
            throw new ConfigException(e.getMessage(), e);
        }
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
