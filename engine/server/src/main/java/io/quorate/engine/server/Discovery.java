package io.quorate.engine.server;

import static java.lang.System.Logger.Level.INFO;

import io.quorate.api.listener.ConfigException;
import io.quorate.api.text.LogFields;
import io.quorate.api.text.MemberUrl;
import io.quorate.engine.node.MemberIds;
import io.quorate.engine.server.ServerConfig.Bootstrap;
import io.quorate.spi.discovery.DiscoveryEnv;
import io.quorate.spi.discovery.DiscoveryException;
import io.quorate.spi.discovery.DiscoveryProvider;
import io.quorate.spi.discovery.Founders;
import io.quorate.spi.plugin.Settings;

import java.util.List;

/** Asks a plugin for the members that found the cluster together with this one. */
final class Discovery {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.server");

    private Discovery() {}

    /**
     * The members to begin with; a data directory that has been used knows them by itself, and
     * nobody is asked.
     *
     * @param fresh whether the data directory is new
     * @throws ConfigException when nothing is found, or nothing that fits this member
     */
    static InitialCluster find(ServerConfig config, PluginRegistry plugins, boolean fresh) {
        List<MemberUrl> own = config.addresses().advertisePeer();
        Bootstrap bootstrap = config.bootstrap();
        if (!fresh) {
            if (!bootstrap.discovery().equals(Bootstrap.STATIC)) {
                LOG.log(
                        INFO,
                        "discovery token is ignored since cluster already initialized; valid logs"
                                + " are found",
                        LogFields.of("discovery", bootstrap.discovery()));
            }
            return InitialCluster.of(config.name(), own, bootstrap.token());
        }
        try {
            DiscoveryProvider discovery = plugins.discovery(bootstrap.discovery());
            var asking =
                    new Asking(
                            config.name(),
                            MemberUrl.texts(own),
                            bootstrap.token(),
                            new Settings("discovery " + discovery.name(), bootstrap.settings()));
            Founders founders =
                    PluginCall.run(
                            "discovery",
                            discovery,
                            "find the members to begin with",
                            () -> discovery.find(asking));
            InitialCluster cluster = InitialCluster.of(founders, config.name());
            cluster.check(own);
            return cluster;
        } catch (DiscoveryException | IllegalArgumentException e) {
            throw new ConfigException(e.getMessage(), e);
        }
    }

    /** What a discovery gets from the server. */
    private record Asking(String name, List<String> peerUrls, String token, Settings settings)
            implements DiscoveryEnv {
        @Override
        public long memberId(String ofCluster) {
            return MemberIds.member(peerUrls, ofCluster);
        }
    }
}
