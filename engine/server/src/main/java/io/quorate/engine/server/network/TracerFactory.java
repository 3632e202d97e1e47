package io.quorate.engine.server.network;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.LogFields;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.api.optional.OptionalModules;
import io.quorate.engine.service.tracing.Tracer;
import io.quorate.engine.service.tracing.TracerProvider;
import io.quorate.engine.service.tracing.TracingConfig;

import java.lang.System.Logger.Level;
import java.util.Optional;

/** Opens the tracer of a member, from the jars in {@code lib/tracing} (ADR 40). */
public final class TracerFactory {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.server");

    private TracerFactory() {}

    /**
     * Opens the tracer. Returns empty if the collector's address is malformed, because etcd starts
     * with any address.
     *
     * @throws ConfigException if the distribution does not include the module
     */
    public static Optional<Tracer> open(
            TracingConfig config, long memoryBytes, MetricRegistry metrics) {
        TracerProvider provider =
                OptionalModules.load(
                        TracerProvider.class, "engine/tracing", "--enable-distributed-tracing");
        Tracer tracer;
        try {
            tracer = provider.open(config, memoryBytes, metrics);
        } catch (IllegalArgumentException e) {
            LOG.log(
                    Level.WARNING,
                    "distributed tracing is disabled; set --distributed-tracing-address to HOST:PORT",
                    LogFields.of("error", String.valueOf(e.getMessage())));
            return Optional.empty();
        }
        LOG.log(
                Level.INFO,
                "distributed tracing enabled",
                LogFields.of(
                        "address",
                        config.address(),
                        "service-name",
                        config.serviceName(),
                        "service-instance-id",
                        config.instanceId(),
                        "sampling-rate",
                        config.samplesPerMillion()));
        return Optional.of(tracer);
    }
}
