package io.quorate.engine.tracing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.opentelemetry.sdk.common.CompletableResultCode;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import io.quorate.api.metrics.Counter;
import io.quorate.api.metrics.MetricRegistry;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.Collection;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

@Timeout(120)
class ExportQueueTest {
    /** So small that each batch has one span. */
    private static final int CAPACITY_BYTES = 8 << 10;

    private final BlockingQueue<CompletableResultCode> exports = new LinkedBlockingQueue<>();

    @ParameterizedTest
    @CsvSource({"true, 0", "false, 1"})
    void onlyFailuresDuringShutdownCountAsUnexported(boolean accepted, long expected)
            throws InterruptedException {
        var metrics = new MetricRegistry();
        Counter dropped = metrics.counter("dropped_total", "");
        var queue =
                new ExportQueue(
                        new Exporter(),
                        CAPACITY_BYTES,
                        metrics.counter("exported_total", ""),
                        dropped);
        var provider = SdkTracerProvider.builder().addSpanProcessor(queue).build();
        provider.get("test").spanBuilder("earlier").startSpan().end();
        // No flush: a shutdown that closely follows one can reuse its result and export nothing.
        exports.take().fail();
        provider.get("test").spanBuilder("last").startSpan().end();
        CompletableResultCode lastExport = exports.take();
        assertEquals(1, dropped.value());

        CompletableResultCode shutdown = provider.shutdown();
        assertEquals(1, queue.unexportedSpans());
        if (accepted) lastExport.succeed();
        else lastExport.fail();
        assertTrue(shutdown.join(1, TimeUnit.MINUTES).isDone());
        assertEquals(expected, queue.unexportedSpans());
    }

    @Test
    void shutdownCompletesAfterTheQueuedSpansAreExported() throws InterruptedException {
        var metrics = new MetricRegistry();
        Counter exported = metrics.counter("exported_total", "");
        var queue =
                new ExportQueue(
                        new Exporter(),
                        CAPACITY_BYTES,
                        exported,
                        metrics.counter("dropped_total", ""));
        var provider = SdkTracerProvider.builder().addSpanProcessor(queue).build();
        provider.get("test").spanBuilder("in flight").startSpan().end();
        CompletableResultCode firstExport = exports.take();
        provider.get("test").spanBuilder("queued").startSpan().end();

        CompletableResultCode shutdown = provider.shutdown();
        firstExport.succeed();
        CompletableResultCode lastExport = exports.take();
        assertFalse(shutdown.isDone());
        lastExport.succeed();
        assertTrue(shutdown.join(1, TimeUnit.MINUTES).isSuccess());
        assertEquals(2, exported.value());
    }

    private final class Exporter implements SpanExporter {
        @Override
        public CompletableResultCode export(Collection<SpanData> spans) {
            var result = new CompletableResultCode();
            exports.add(result);
            // Like the real exporter, this one returns a completed result.
            return result.join(1, TimeUnit.MINUTES);
        }

        @Override
        public CompletableResultCode flush() {
            return CompletableResultCode.ofSuccess();
        }

        @Override
        public CompletableResultCode shutdown() {
            return CompletableResultCode.ofSuccess();
        }
    }
}
