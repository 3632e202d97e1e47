package io.quorate.engine.server;

import static io.quorate.engine.node.settings.MemberSettings.NAME;

import io.helidon.webserver.http.HttpService;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.node.automation.Formation;
import io.quorate.engine.node.automation.Origin;
import io.quorate.engine.node.membership.ExistingCluster;
import io.quorate.engine.server.automation.ProgressReporter;
import io.quorate.engine.server.automation.StandbyListeners;
import io.quorate.engine.server.bootstrap.InitialMembership;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.network.ServerTls;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.spi.storage.StorageException;

import java.util.Optional;

/**
 * A start by automatic membership.
 *
 * @param origin replaces discovery
 * @param statusEndpoint tells peers the status of this process
 */
record ManagedStart(
        ServerConfig config,
        PluginRegistry plugins,
        Optional<Origin> origin,
        HttpService statusEndpoint,
        ProgressReporter progress,
        StandbyListeners standby)
        implements StartMode {
    @Override
    public InitialMembership discover(PluginRegistry plugins, boolean isFirstStart) {
        if (isFirstStart && origin.isEmpty()) {
            throw new StorageException.CorruptionException(
                    config.memberDir() + " holds neither a member's data nor its origin", null);
        }
        return origin.orElse(null) instanceof Origin.Founded(Formation formation)
                ? InitialMembership.of(
                        Formation.initialCluster(formation.founders()), config.get(NAME))
                : InitialMembership.alone(config);
    }

    @Override
    public Optional<ExistingCluster> findRunningCluster(
            InitialMembership membership, ServerTls tls, Optional<LogIdentity> storedIdentity) {
        return origin.orElse(null) instanceof Origin.Joined joined
                ? Optional.of(joined.cluster())
                : Optional.empty();
    }

    @Override
    public void register(MetricRegistry metrics) {
        progress.register(metrics);
    }

    @Override
    public Optional<HttpService> peerEndpoint() {
        return Optional.of(statusEndpoint);
    }

    @Override
    public Optional<Runnable> metricsUrlsRelease() {
        return Optional.of(standby::closeProbes);
    }
}
