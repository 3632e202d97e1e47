package io.quorate.engine.service.tracing;

import io.quorate.api.metrics.MetricRegistry;

/** Opens tracers. Bound with {@link java.util.ServiceLoader}; not a plugin interface. */
public interface TracerProvider {
    /**
     * Opens a tracer, without connecting to the collector.
     *
     * @param memoryBytes the limit for the spans that are open or wait to be exported
     * @throws IllegalArgumentException if the address of the collector is malformed
     */
    Tracer open(TracingConfig config, long memoryBytes, MetricRegistry metrics);
}
