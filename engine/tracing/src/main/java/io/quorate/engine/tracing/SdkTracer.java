package io.quorate.engine.tracing;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.opentelemetry.api.common.Attributes;
import io.opentelemetry.api.common.AttributesBuilder;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanBuilder;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.propagation.TextMapGetter;
import io.opentelemetry.sdk.common.Clock;
import io.opentelemetry.sdk.resources.Resource;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.SpanLimits;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import io.opentelemetry.sdk.trace.samplers.Sampler;
import io.quorate.api.common.LogFields;
import io.quorate.api.common.memory.MemoryPool;
import io.quorate.api.metrics.Counter;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.service.tracing.TraceSpan;
import io.quorate.engine.service.tracing.Tracer;
import io.quorate.engine.service.tracing.TracingConfig;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.List;

/**
 * A tracer on the OpenTelemetry SDK. Any client can have its requests sampled, so every span is
 * charged: a quarter of the memory is for the open spans of unary calls, a quarter for those of
 * long-lived calls, and half for the {@link ExportQueue}.
 */
final class SdkTracer implements Tracer {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.tracing");

    /** The length that W3C Trace Context asks vendors to propagate. A longer state is ignored. */
    static final int MAX_TRACESTATE_CHARS = 512;

    /** The heap size of an open span with two keys of the maximum length. */
    static final int OPEN_SPAN_BYTES = 2560;

    private static final long MAX_MEMORY_BYTES = 32 << 20;
    private static final int MAX_EVENTS = 8;
    private static final Duration FLUSH_TIMEOUT =
            Duration.ofSeconds(Long.getLong("quorate.tracing.flush.seconds", 2));

    // The first two are the scopes of etcd, so that queries written for it still match.
    private static final String CALL_SCOPE =
            "go.opentelemetry.io/contrib/instrumentation/google.golang.org/grpc/otelgrpc";
    private static final String OPERATION_SCOPE = "go.etcd.io/etcd";
    private static final String STAGE_SCOPE = "io.quorate";

    private static final HeaderGetter HEADER_GETTER = new HeaderGetter();

    private final String address;
    private final ExportQueue queue;
    private final SdkTracerProvider provider;
    private final Runnable abortExports;
    private final MemoryPool unaryCalls;
    private final MemoryPool longLivedCalls;
    private final Counter dropped;
    private final io.opentelemetry.api.trace.Tracer callScope;
    private final io.opentelemetry.api.trace.Tracer operationScope;
    private final io.opentelemetry.api.trace.Tracer stageScope;

    /**
     * Creates a tracer that owns the exporter.
     *
     * @param abortExports makes all further exports fail at once
     */
    SdkTracer(
            TracingConfig config,
            SpanExporter exporter,
            Runnable abortExports,
            long memoryBytes,
            MetricRegistry metrics) {
        this.address = config.address();
        this.abortExports = abortExports;
        long bytes = Math.min(memoryBytes, MAX_MEMORY_BYTES);
        this.unaryCalls = new MemoryPool("tracing", bytes / 4);
        this.longLivedCalls = new MemoryPool("tracing", bytes / 4);
        Counter exported =
                metrics.counter(
                        "quorate_tracing_spans_exported_total",
                        "The total number of spans sent to the collector.");
        this.dropped =
                metrics.counter(
                        "quorate_tracing_spans_dropped_total",
                        "The total number of sampled spans lost for lack of memory or in a failed export.");
        this.queue = new ExportQueue(exporter, bytes / 2, exported, dropped);
        double ratio = (double) config.samplesPerMillion() / TracingConfig.MAX_SAMPLES_PER_MILLION;
        this.provider =
                SdkTracerProvider.builder()
                        .setResource(resource(config))
                        .setSampler(Sampler.parentBased(Sampler.traceIdRatioBased(ratio)))
                        .setSpanLimits(
                                SpanLimits.builder().setMaxNumberOfEvents(MAX_EVENTS).build())
                        .addSpanProcessor(queue)
                        .build();
        this.callScope = provider.get(CALL_SCOPE);
        this.operationScope = provider.get(OPERATION_SCOPE);
        this.stageScope = provider.get(STAGE_SCOPE);
    }

    private static Resource resource(TracingConfig config) {
        AttributesBuilder attributes =
                Attributes.builder().put("service.name", config.serviceName());
        if (!config.instanceId().isEmpty()) {
            attributes.put("service.instance.id", config.instanceId());
        }
        return Resource.create(attributes.build());
    }

    @Override
    public @Nullable TraceSpan startCall(
            String method,
            @Nullable String traceparent,
            @Nullable String tracestate,
            boolean longLived) {
        Context parent = Context.root();
        if (traceparent != null) {
            boolean tooLong = tracestate != null && tracestate.length() > MAX_TRACESTATE_CHARS;
            parent =
                    W3CTraceContextPropagator.getInstance()
                            .extract(
                                    parent,
                                    new Headers(traceparent, tooLong ? null : tracestate),
                                    HEADER_GETTER);
        }
        return start(
                callScope.spanBuilder(method).setSpanKind(SpanKind.SERVER).setParent(parent),
                longLived ? longLivedCalls : unaryCalls,
                currentEpochOffset());
    }

    @Override
    public @Nullable TraceSpan startOperation(String name) {
        return start(
                operationScope.spanBuilder(name).setNoParent(), unaryCalls, currentEpochOffset());
    }

    /** Returns the wall-clock time minus the monotonic time. The spans of one call share it. */
    private static long currentEpochOffset() {
        return Clock.getDefault().now() - System.nanoTime();
    }

    private @Nullable TraceSpan start(SpanBuilder builder, MemoryPool pool, long epochOffset) {
        Span span =
                builder.setStartTimestamp(epochOffset + System.nanoTime(), NANOSECONDS).startSpan();
        if (!span.isRecording()) return null;
        long bytes = OPEN_SPAN_BYTES + ExportQueue.heapBytes(span.getSpanContext().getTraceState());
        if (pool.tryAcquire(bytes)) return new ChargedSpan(span, pool, bytes, epochOffset);
        // The SDK keeps no reference to a span that has not ended.
        dropped.increment();
        return null;
    }

    @Override
    public void close() {
        provider.shutdown().join(FLUSH_TIMEOUT.toNanos(), NANOSECONDS);
        // The SDK reports failures through java.util.logging, whose shutdown hook has already run.
        long lost = queue.unexportedSpans();
        if (lost > 0) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "failed to export the remaining spans at shutdown; check the collector",
                    LogFields.of("address", address, "spans", lost));
        }
        abortExports.run();
    }

    private final class ChargedSpan implements TraceSpan {
        private final MemoryPool pool;
        private final long bytes;
        private final long epochOffset;

        /** Replaced when the span ends, because a call may outlive its charge. */
        private volatile Span span;

        ChargedSpan(Span span, MemoryPool pool, long bytes, long epochOffset) {
            this.span = span;
            this.pool = pool;
            this.bytes = bytes;
            this.epochOffset = epochOffset;
        }

        @Override
        public @Nullable TraceSpan startOperation(String name) {
            Span parent = span;
            if (!parent.isRecording()) return null;
            return start(
                    operationScope.spanBuilder(name).setParent(Context.root().with(parent)),
                    pool,
                    epochOffset);
        }

        @Override
        public TraceSpan startStage(String name, long startNanos) {
            Span parent = span;
            if (!parent.isRecording()) return this;
            Span stage =
                    stageScope
                            .spanBuilder(name)
                            .setParent(Context.root().with(parent))
                            .setStartTimestamp(epochOffset + startNanos, NANOSECONDS)
                            .startSpan();
            return new ChargedSpan(stage, pool, 0, epochOffset);
        }

        @Override
        public TraceSpan set(String name, String value) {
            span.setAttribute(name, AttributeText.of(value));
            return this;
        }

        @Override
        public TraceSpan set(String name, byte[] key) {
            span.setAttribute(name, AttributeText.of(key));
            return this;
        }

        @Override
        public TraceSpan set(String name, long value) {
            span.setAttribute(name, value);
            return this;
        }

        @Override
        public TraceSpan set(String name, boolean value) {
            span.setAttribute(name, value);
            return this;
        }

        @Override
        public void addEvent(String name, long nanos) {
            span.addEvent(name, epochOffset + nanos, NANOSECONDS);
        }

        @Override
        public void setError(String description) {
            span.setStatus(StatusCode.ERROR, AttributeText.of(description));
        }

        @Override
        public synchronized void end(long nanos) {
            if (!span.isRecording()) return;
            span.end(epochOffset + nanos, NANOSECONDS);
            span = Span.getInvalid();
            pool.release(bytes);
        }
    }

    private record Headers(String traceparent, @Nullable String tracestate) {}

    private static final class HeaderGetter implements TextMapGetter<Headers> {
        @Override
        @SuppressWarnings("deprecation") // The interface still requires it.
        public Iterable<String> keys(Headers headers) {
            return List.of("traceparent", "tracestate");
        }

        @Override
        public @Nullable String get(@Nullable Headers headers, String key) {
            if (headers == null) return null;
            return key.equals("traceparent") ? headers.traceparent() : headers.tracestate();
        }
    }
}
