package io.quorate.engine.service.v3.service;

import io.quorate.api.metrics.Histogram;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.node.metrics.MvccMetrics;
import io.quorate.engine.node.metrics.SlowApplyLog;
import io.quorate.engine.service.v3.response.StreamedResponse;
import io.quorate.engine.settings.Configuration;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;

import org.jspecify.annotations.Nullable;

import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Metrics and warnings for reads, which bypass the Raft log. Thread-safe.
 *
 * <p>etcd loads a whole response before it sends any of it. A duration therefore includes the time
 * to load a streamed response, but not the time for which the transport waits for the client.
 */
public final class ReadMetrics {
    private final LongSupplier nanoClock;
    private final OutcomeHistograms rangeLatency;
    private final OutcomeHistograms readOnlyTxnLatency;
    private final OutcomeHistograms lookupLatency;

    private final MvccMetrics mvcc;
    private final SlowApplyLog slowReads;

    public ReadMetrics(Configuration settings, MetricRegistry metrics, LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
        mvcc = new MvccMetrics(metrics);
        slowReads = new SlowApplyLog(settings, metrics);
        rangeLatency = requestHistograms(metrics, "Range");
        readOnlyTxnLatency = requestHistograms(metrics, "ReadonlyTxn");
        lookupLatency =
                new OutcomeHistograms(success ->
                        metrics.histogram(
                                "etcd_server_range_duration_seconds",
                                "The latency distributions of txn.Range",
                                Histogram.exponentialBuckets(0.0001, 2, 20),
                                "success",
                                success));
    }

    private static OutcomeHistograms requestHistograms(MetricRegistry metrics, String type) {
        return new OutcomeHistograms(success ->
                metrics.histogram(
                        "etcd_server_request_duration_seconds",
                        "Response latency distribution in seconds for each type.",
                        Histogram.exponentialBuckets(0.001, 2, 14),
                        "type",
                        type,
                        "success",
                        success));
    }

    /** Runs a range or a read-only transaction, and records it when its response is closed. */
    StreamedResponse timeRequest(Command.Op request, Function<Read, StreamedResponse> handler) {
        return new Read(request).run(handler);
    }

    /** Reads a chunk of a {@code RangeStream}, which is a lookup but not a request, as in etcd. */
    StreamedResponse timeChunk(Supplier<StreamedResponse> chunk) {
        return new Read(null).run(read -> read.lookup(chunk));
    }

    /** Counts the operations of a read-only transaction. */
    void countTxn(Command.Txn txn, Result.Txn result) {
        mvcc.recordRead(txn, result);
    }

    private static String summary(Command.Op request, StreamedResponse response) {
        String ranges =
                response.counts().rangeSizes().stream()
                        .map(size -> "range_response_count:" + size)
                        .collect(Collectors.joining(" "));
        return (request instanceof Command.Txn ? "responses:<" + ranges + ">" : ranges)
                + " size:"
                + StreamedResponse.sizeOf(response);
    }

    /** The timing of one read. Not thread-safe. */
    final class Read {
        private final Command.@Nullable Op request;
        private final long start = nanoClock.getAsLong();

        /** The time before the lookup, mostly for the read index; negative until the lookup. */
        private long waitNanos = -1;

        private Read(Command.@Nullable Op request) {
            this.request = request;
        }

        /** Starts the lookup of a range, which lasts until the response has been loaded. */
        <T> T lookup(Supplier<T> lookup) {
            mvcc.recordRange();
            waitNanos = elapsedNanos();
            return lookup.get();
        }

        private long elapsedNanos() {
            return nanoClock.getAsLong() - start;
        }

        private StreamedResponse run(Function<Read, StreamedResponse> handler) {
            StreamedResponse response;
            try {
                response = handler.apply(this);
            } catch (RuntimeException failure) {
                finish(elapsedNanos(), null, failure);
                throw failure;
            }
            long handlerNanos = elapsedNanos();
            response.timeReads(
                    nanoClock, (nanos, failure) -> finish(handlerNanos + nanos, response, failure));
            return response;
        }

        private void finish(
                long nanos,
                @Nullable StreamedResponse response,
                @Nullable RuntimeException failure) {
            boolean success = failure == null;
            if (waitNanos >= 0) lookupLatency.observe(success, nanos - waitNanos);
            if (request == null) return;
            var latency = request instanceof Command.Txn ? readOnlyTxnLatency : rangeLatency;
            latency.observe(success, nanos);
            if (slowReads.isSlow(nanos)) {
                slowReads.reportRead(
                        request,
                        response == null ? "" : summary(request, response),
                        failure == null ? null : failure.getMessage(),
                        nanos);
            }
        }
    }

    /** The histograms for successes and failures. Each is registered on first use. */
    private static final class OutcomeHistograms {
        private final HistogramFactory factory;
        private volatile @Nullable Histogram successHistogram;

        OutcomeHistograms(HistogramFactory factory) {
            this.factory = factory;
        }

        void observe(boolean success, long nanos) {
            if (!success) {
                factory.forSuccessLabel("false").observeNanos(nanos);
                return;
            }
            if (successHistogram == null) {
                successHistogram = factory.forSuccessLabel("true");
            }
            successHistogram.observeNanos(nanos);
        }
    }

    private interface HistogramFactory {
        Histogram forSuccessLabel(String success);
    }
}
