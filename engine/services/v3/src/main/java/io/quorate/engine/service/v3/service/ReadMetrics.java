package io.quorate.engine.service.v3.service;

import io.quorate.api.metrics.Counter;
import io.quorate.api.metrics.Histogram;
import io.quorate.api.metrics.MetricRegistry;

import org.jspecify.annotations.Nullable;

import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Latency metrics for reads, which bypass the Raft log: the whole request, and the key lookup
 * alone. Thread-safe.
 */
public final class ReadMetrics {
    private final LongSupplier nanoClock;
    private final OutcomeHistograms rangeLatency;
    private final OutcomeHistograms readOnlyTxnLatency;
    private final OutcomeHistograms lookupLatency;

    /**
     * Counts range reads. The node also increments this counter for ranges in write transactions.
     */
    private final Counter rangeCounter;

    public ReadMetrics(MetricRegistry metrics, LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
        rangeCounter =
                metrics.counter(
                        "etcd_mvcc_range_total", "Total number of ranges seen by this member.");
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

    <T> T timeRange(Supplier<T> read) {
        return timed(rangeLatency, read);
    }

    <T> T timeReadOnlyTxn(Supplier<T> read) {
        return timed(readOnlyTxnLatency, read);
    }

    <T> T timeLookup(Supplier<T> read) {
        rangeCounter.increment();
        return timed(lookupLatency, read);
    }

    private <T> T timed(OutcomeHistograms histograms, Supplier<T> read) {
        long start = nanoClock.getAsLong();
        boolean success = false;
        try {
            T result = read.get();
            success = true;
            return result;
        } finally {
            histograms.observe(success, nanoClock.getAsLong() - start);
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
