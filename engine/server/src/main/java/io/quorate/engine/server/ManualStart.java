package io.quorate.engine.server;

import static io.quorate.engine.settings.PluginSettings.PLUGINS_DIR;

import io.helidon.webserver.http.HttpService;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.node.membership.ExistingCluster;
import io.quorate.engine.server.bootstrap.ClusterJoiner;
import io.quorate.engine.server.bootstrap.InitialMembership;
import io.quorate.engine.server.bootstrap.MembershipDiscovery;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.network.ServerTls;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.spi.storage.LogIdentity;

import java.util.Optional;

/**
 * A start as in etcd: discovery finds the initial members, and the operator changes them.
 *
 * @param loadedPlugins the installed plugins, if the caller has loaded them already
 */
record ManualStart(ServerConfig config, Optional<PluginRegistry> loadedPlugins)
        implements StartMode {
    @Override
    public PluginRegistry plugins() {
        return loadedPlugins.orElseGet(() -> PluginRegistry.load(config.get(PLUGINS_DIR)));
    }

    @Override
    public InitialMembership discover(PluginRegistry plugins, boolean isFirstStart) {
        return MembershipDiscovery.discover(config, plugins, isFirstStart);
    }

    @Override
    public Optional<ExistingCluster> findRunningCluster(
            InitialMembership membership, ServerTls tls, Optional<LogIdentity> storedIdentity) {
        return ClusterJoiner.findRunningCluster(config, membership, tls, storedIdentity);
    }

    @Override
    public void register(MetricRegistry metrics) {}

    @Override
    public Optional<HttpService> peerEndpoint() {
        return Optional.empty();
    }

    @Override
    public Optional<Runnable> metricsUrlsRelease() {
        return Optional.empty();
    }
}
