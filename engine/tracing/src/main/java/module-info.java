import org.jspecify.annotations.NullMarked;

/** Exports the spans of requests with the OpenTelemetry SDK. */
@NullMarked
module io.quorate.engine.tracing {
    requires static org.jspecify;
    requires io.opentelemetry.api;
    requires io.opentelemetry.common;
    requires io.opentelemetry.context;
    requires io.opentelemetry.exporter.otlp;
    requires io.opentelemetry.sdk.common;
    requires io.opentelemetry.sdk.trace;
    requires io.quorate.api.client;
    requires io.quorate.engine.service;
    // For the SDK, whose automatic modules declare no dependencies.
    requires java.logging;

    provides io.quorate.engine.service.tracing.TracerProvider with
            io.quorate.engine.tracing.OtlpTracerProvider;
}
