package io.quorate.engine.server;

import static io.quorate.engine.settings.ClusteringSettings.INITIAL_ADVERTISE_PEER_URLS;
import static io.quorate.engine.settings.MemberSettings.NAME;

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
import io.quorate.engine.server.storage.MemberLayout;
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
        if (!isFirstStart) return InitialMembership.alone(config);
        String name = config.get(NAME);
        String url = config.get(INITIAL_ADVERTISE_PEER_URLS).getFirst().text();
        return switch (origin.orElse(null)) {
            case Origin.Founded(Formation formation) -> {
                requireUnmoved(
                        formation.founders().stream()
                                .anyMatch(founder ->
                                        founder.name().equals(name)
                                                && founder.peerUrl().equals(url)));
                yield InitialMembership.of(Formation.initialCluster(formation.founders()), name);
            }
            case Origin.Joined joined -> {
                requireUnmoved(
                        joined.cluster().members().stream()
                                .anyMatch(member ->
                                        member.learner() && member.peerUrls().contains(url)));
                yield InitialMembership.alone(config);
            }
            case null, default ->
                    throw new StorageException.CorruptionException(
                            MemberLayout.of(config).memberDir()
                                    + " holds neither a member's data nor its origin",
                            null);
        };
    }

    /** Before its first start, only its name and its URL tell which member a directory is. */
    private void requireUnmoved(boolean matchesOrigin) {
        if (matchesOrigin) return;
        throw new StorageException.CorruptionException(
                MemberLayout.of(config).memberDir()
                        + " was created for another name or peer URL, and has no data yet",
                null);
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
