package io.quorate.engine.tracing;

import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.service.tracing.Tracer;
import io.quorate.engine.service.tracing.TracerProvider;
import io.quorate.engine.service.tracing.TracingConfig;

/** Opens tracers that export with OTLP over plaintext gRPC, as etcd does. */
public final class OtlpTracerProvider implements TracerProvider {
    @Override
    public Tracer open(TracingConfig config, long memoryBytes, MetricRegistry metrics) {
        var collector = new CollectorClient(config.address());
        return new SdkTracer(
                config, collector.newExporter(), collector::close, memoryBytes, metrics);
    }
}
