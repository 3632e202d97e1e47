package io.quorate.engine.tracing;

import io.opentelemetry.api.trace.TraceState;
import io.opentelemetry.context.Context;
import io.opentelemetry.sdk.common.CompletableResultCode;
import io.opentelemetry.sdk.trace.ReadWriteSpan;
import io.opentelemetry.sdk.trace.ReadableSpan;
import io.opentelemetry.sdk.trace.SpanProcessor;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.BatchSpanProcessor;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import io.quorate.api.common.memory.MemoryPool;
import io.quorate.api.metrics.Counter;

import java.time.Duration;
import java.util.Collection;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the SDK's batch processor by bytes instead of by the number of spans. A span is charged
 * from its end until its export has succeeded or failed, and is dropped if it does not fit.
 * Thread-safe; ending a span never blocks.
 */
final class ExportQueue implements SpanProcessor {
    /** The heap size of a span without attributes, events or a trace state. */
    private static final int SPAN_BYTES = 512;

    /** The heap size of an attribute, an event or a trace state entry, without its characters. */
    private static final int FIELD_BYTES = 112;

    private static final int MAX_BATCH_SPANS = 512;
    private static final Duration EXPORT_INTERVAL = Duration.ofSeconds(1);

    private final MemoryPool pool;
    private final Counter exported;
    private final Counter dropped;
    private final BatchSpanProcessor batcher;

    /** The spans that are queued or being exported, and those that failed during shutdown. */
    private final AtomicLong unexported = new AtomicLong();

    private volatile boolean shuttingDown;

    /**
     * Creates the queue, and starts the thread that exports.
     *
     * @param exporter must complete each export, and should do so before it returns
     */
    ExportQueue(SpanExporter exporter, long capacityBytes, Counter exported, Counter dropped) {
        this.pool = new MemoryPool("tracing", capacityBytes);
        this.exported = exported;
        this.dropped = dropped;
        // The pool fills first, so the SDK never drops a span that has been charged.
        int maxSpans = Math.toIntExact(capacityBytes / SPAN_BYTES + 1);
        this.batcher =
                BatchSpanProcessor.builder(new ReleasingExporter(exporter))
                        .setMaxQueueSize(maxSpans)
                        .setMaxExportBatchSize(Math.clamp(maxSpans / 16, 1, MAX_BATCH_SPANS))
                        .setScheduleDelay(EXPORT_INTERVAL)
                        .build();
    }

    /** Returns the approximate heap size of a trace state. */
    static long heapBytes(TraceState state) {
        long[] bytes = {0};
        state.forEach((key, value) -> bytes[0] += FIELD_BYTES + key.length() + value.length());
        return bytes[0];
    }

    private static long heapBytes(SpanData span) {
        long[] bytes = {SPAN_BYTES + heapBytes(span.getSpanContext().getTraceState())};
        span.getAttributes()
                .forEach((_, value) ->
                        bytes[0] +=
                                FIELD_BYTES
                                        + (value instanceof String text ? 2L * text.length() : 0));
        return bytes[0]
                + (long) FIELD_BYTES * span.getEvents().size()
                + 2L * span.getStatus().getDescription().length();
    }

    @Override
    public void onStart(Context parent, ReadWriteSpan span) {}

    @Override
    public boolean isStartRequired() {
        return false;
    }

    @Override
    public void onEnd(ReadableSpan span) {
        if (pool.tryAcquire(heapBytes(span.toSpanData()))) {
            unexported.incrementAndGet();
            batcher.onEnd(span);
        } else {
            dropped.increment();
        }
    }

    @Override
    public boolean isEndRequired() {
        return true;
    }

    @Override
    public CompletableResultCode forceFlush() {
        return batcher.forceFlush();
    }

    @Override
    public CompletableResultCode shutdown() {
        shuttingDown = true;
        return batcher.shutdown();
    }

    /** Returns how many of the spans that were queued at shutdown have not been exported. */
    long unexportedSpans() {
        return unexported.get();
    }

    private final class ReleasingExporter implements SpanExporter {
        private final SpanExporter delegate;

        ReleasingExporter(SpanExporter delegate) {
            this.delegate = delegate;
        }

        @Override
        public CompletableResultCode export(Collection<SpanData> spans) {
            long bytes = spans.stream().mapToLong(ExportQueue::heapBytes).sum();
            int count = spans.size();
            CompletableResultCode result;
            try {
                result = delegate.export(spans);
            } catch (RuntimeException e) {
                finish(bytes, count, count);
                throw e;
            }
            return result.whenComplete(() -> finish(bytes, count, lostSpans(result, count)));
        }

        private static long lostSpans(CompletableResultCode result, int count) {
            Throwable failure = result.getFailureThrowable();
            if (failure != null
                    && failure.getCause() instanceof PartialRejectionException rejection) {
                return Math.min(rejection.rejectedSpans, count);
            }
            return result.isSuccess() ? 0 : count;
        }

        private void finish(long bytes, int count, long lost) {
            pool.release(bytes);
            unexported.addAndGet(shuttingDown ? lost - count : -count);
            exported.add(count - lost);
            dropped.add(lost);
        }

        @Override
        public CompletableResultCode flush() {
            return delegate.flush();
        }

        @Override
        public CompletableResultCode shutdown() {
            return delegate.shutdown();
        }
    }
}
