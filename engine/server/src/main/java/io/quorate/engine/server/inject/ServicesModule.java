package io.quorate.engine.server.inject;

import dagger.Module;
import dagger.Provides;

import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.node.Node;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.network.RequestPoliciesFactory;
import io.quorate.engine.server.network.TracerFactory;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.engine.service.http.HttpRoutes;
import io.quorate.engine.service.policy.RequestPolicies;
import io.quorate.engine.service.tracing.Tracer;

import jakarta.inject.Singleton;

import java.util.Optional;

/** Provides the metrics, the request policies, the tracer and the plain HTTP endpoints. */
@Module
final class ServicesModule {
    private ServicesModule() {}

    /** Creates the registry, with a gauge for each feature gate. */
    @Provides
    @Singleton
    static MetricRegistry metrics(ServerConfig config) {
        MetricRegistry metrics = new MetricRegistry();
        for (ServerConfig.Feature feature : config.features()) {
            metrics.gauge(
                            "etcd_server_feature_enabled",
                            "Whether or not a feature is enabled. 1 is enabled, 0 is not.",
                            "name",
                            feature.name(),
                            "stage",
                            feature.stage())
                    .set(feature.enabled() ? 1 : 0);
        }
        return metrics;
    }

    @Provides
    @Singleton
    static RequestPolicies policies(
            ServerConfig config,
            PluginRegistry plugins,
            MemoryBudget memory,
            MetricRegistry metrics) {
        return RequestPoliciesFactory.open(config, plugins, memory, metrics);
    }

    @Provides
    @Singleton
    static Optional<Tracer> tracer(
            ServerConfig config, MemoryBudget memory, MetricRegistry metrics) {
        return config.policies()
                .tracing()
                .flatMap(tracing -> TracerFactory.open(tracing, memory, metrics));
    }

    @Provides
    @Singleton
    static HttpRoutes routes(
            ServerConfig config, Node node, MetricRegistry metrics, Optional<Tracer> tracer) {
        ServerConfig.Http http = config.http();
        return new HttpRoutes(
                node,
                metrics,
                http.corsOrigins(),
                http.hostWhitelist(),
                http.commandLine(),
                config.storage().backendName(),
                tracer);
    }
}
