package io.quorate.engine.tracing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.opentelemetry.sdk.common.CompletableResultCode;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import io.quorate.api.metrics.Counter;
import io.quorate.api.metrics.MetricRegistry;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.Collection;
import java.util.concurrent.TimeUnit;

class ExportQueueTest {
    private volatile CompletableResultCode nextResult = CompletableResultCode.ofFailure();

    @ParameterizedTest
    @CsvSource({"true, 0", "false, 1"})
    void onlyFailuresDuringShutdownCountAsUnexported(boolean accepted, long expected) {
        var metrics = new MetricRegistry();
        Counter dropped = metrics.counter("dropped_total", "");
        var queue =
                new ExportQueue(
                        new Exporter(), 1 << 20, metrics.counter("exported_total", ""), dropped);
        var provider = SdkTracerProvider.builder().addSpanProcessor(queue).build();
        provider.get("test").spanBuilder("earlier").startSpan().end();
        assertTrue(provider.forceFlush().join(1, TimeUnit.MINUTES).isDone());
        assertEquals(1, dropped.value());

        nextResult = new CompletableResultCode();
        provider.get("test").spanBuilder("last").startSpan().end();
        CompletableResultCode shutdown = provider.shutdown();
        assertEquals(1, queue.unexportedSpans());
        if (accepted) nextResult.succeed();
        else nextResult.fail();
        assertTrue(shutdown.join(1, TimeUnit.MINUTES).isDone());
        assertEquals(expected, queue.unexportedSpans());
    }

    private final class Exporter implements SpanExporter {
        @Override
        public CompletableResultCode export(Collection<SpanData> spans) {
            // Like the real exporter, this one returns a completed result.
            return nextResult.join(1, TimeUnit.MINUTES);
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
