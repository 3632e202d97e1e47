package io.quorate.engine.tracing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.opentelemetry.sdk.common.CompletableResultCode;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.service.tracing.TraceSpan;
import io.quorate.engine.service.tracing.TracingConfig;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;

class SdkTracerTest {
    private static final String SAMPLED = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
    private static final String UNSAMPLED =
            "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-00";
    private static final int MEMORY_BYTES = 1 << 20;

    private final MetricRegistry metrics = new MetricRegistry();
    private final List<SpanData> exported = new CopyOnWriteArrayList<>();

    /** Exports block until this completes. */
    private CompletableFuture<Void> collectorResponds = CompletableFuture.allOf();

    @Test
    void parentDecidesRegardlessOfTheRate() {
        try (SdkTracer never = open(0);
                SdkTracer always = open(1_000_000)) {
            assertNotNull(never.startCall("m", SAMPLED, null, false));
            assertNull(never.startCall("m", null, null, false));
            assertNull(never.startCall("m", "malformed-01", null, false));
            assertNull(never.startOperation("range"));
            assertNull(always.startCall("m", UNSAMPLED, null, false));
            assertNotNull(always.startCall("m", null, null, false));
            assertNotNull(always.startCall("m", "malformed-00", null, false));
        }
    }

    @Test
    void rateIsPerMillionRequests() {
        int sampled = 0;
        try (SdkTracer tracer = open(100_000)) {
            for (int i = 0; i < 20_000; i++) {
                TraceSpan span = tracer.startCall("m", null, null, false);
                if (span == null) continue;
                sampled++;
                span.end();
            }
        }
        // Trace IDs are random; this is 14 standard deviations.
        assertEquals(2000, sampled, 600);
    }

    @Test
    void onlyAShortValidTraceStateIsKept() {
        String tooLong = "a=" + "x".repeat(255) + ",b=" + "x".repeat(255);
        try (SdkTracer tracer = open(0)) {
            for (String state : List.of("a=1,b=2", tooLong, "=,=,")) {
                tracer.startCall("m", SAMPLED, state, false).end();
            }
        }
        assertEquals(
                List.of(2, 0, 0),
                exported.stream()
                        .map(span -> span.getSpanContext().getTraceState().size())
                        .toList());
    }

    @Test
    void watchersAreLimitedAndDoNotDisplaceUnaryCalls() {
        try (SdkTracer tracer = open(0)) {
            TraceSpan stream = tracer.startCall("Watch", SAMPLED, null, true);
            List<TraceSpan> watchers = new ArrayList<>();
            for (int i = 0; i < 10_000; i++) {
                TraceSpan watcher = stream.startOperation("watch");
                if (watcher != null) watchers.add(watcher);
            }
            assertEquals(MEMORY_BYTES / 4 / SdkTracer.OPEN_SPAN_BYTES, 1 + watchers.size());
            assertEquals(10_000 - watchers.size(), count("dropped"));
            assertNotNull(tracer.startCall("Put", SAMPLED, null, false));

            watchers.getFirst().end();
            watchers.getFirst().end();
            assertNotNull(stream.startOperation("watch"));
            assertNull(stream.startOperation("watch"));
        }
    }

    @Test
    void stalledCollectorNeitherBlocksCallsNorGrowsTheQueue() {
        collectorResponds = new CompletableFuture<>();
        byte[] key = new byte[1 << 20];
        try (SdkTracer tracer = open(0)) {
            for (int i = 0; i < 20_000; i++) {
                tracer.startCall("m", SAMPLED, null, false).set("key", key).end();
            }
            collectorResponds.complete(null);
        }
        assertTrue(
                exported.size() > 100 && exported.size() < MEMORY_BYTES / 2 / 1024,
                () -> "" + exported.size());
        assertEquals(exported.size(), count("exported"));
        assertEquals(20_000 - exported.size(), count("dropped"));
    }

    private long count(String outcome) {
        return metrics.counter("quorate_tracing_spans_" + outcome + "_total", "").value();
    }

    private SdkTracer open(long rate) {
        var exporter =
                new SpanExporter() {
                    @Override
                    public CompletableResultCode export(Collection<SpanData> spans) {
                        collectorResponds.join();
                        exported.addAll(spans);
                        return CompletableResultCode.ofSuccess();
                    }

                    @Override
                    public CompletableResultCode flush() {
                        return CompletableResultCode.ofSuccess();
                    }

                    @Override
                    public CompletableResultCode shutdown() {
                        return CompletableResultCode.ofSuccess();
                    }
                };
        return new SdkTracer(
                new TracingConfig("", "etcd", "", rate), exporter, () -> {}, MEMORY_BYTES, metrics);
    }
}
