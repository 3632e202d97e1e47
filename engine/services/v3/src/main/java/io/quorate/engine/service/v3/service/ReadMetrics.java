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
    private final OutcomeHistograms range;
    private final OutcomeHistograms readOnlyTxn;
    private final OutcomeHistograms lookup;

    /** The node also increments this for ranges in write transactions. */
    private final Counter ranges;

    public ReadMetrics(MetricRegistry metrics, LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
        ranges =
                metrics.counter(
                        "etcd_mvcc_range_total", "Total number of ranges seen by this member.");
        range = requests(metrics, "Range");
        readOnlyTxn = requests(metrics, "ReadonlyTxn");
        lookup =
                new OutcomeHistograms(success ->
                        metrics.histogram(
                                "etcd_server_range_duration_seconds",
                                "The latency distributions of txn.Range",
                                Histogram.exponential(0.0001, 2, 20),
                                "success",
                                success));
    }

    private static OutcomeHistograms requests(MetricRegistry metrics, String type) {
        return new OutcomeHistograms(success ->
                metrics.histogram(
                        "etcd_server_request_duration_seconds",
                        "Response latency distribution in seconds for each type.",
                        Histogram.exponential(0.001, 2, 14),
                        "type",
                        type,
                        "success",
                        success));
    }

    <T> T range(Supplier<T> work) {
        return timed(range, work);
    }

    <T> T readOnlyTxn(Supplier<T> work) {
        return timed(readOnlyTxn, work);
    }

    <T> T lookup(Supplier<T> work) {
        ranges.increment();
        return timed(lookup, work);
    }

    private <T> T timed(OutcomeHistograms histograms, Supplier<T> work) {
        long start = nanoClock.getAsLong();
        boolean success = false;
        try {
            T result = work.get();
            success = true;
            return result;
        } finally {
            histograms.observe(success, nanoClock.getAsLong() - start);
        }
    }

    /** The histograms for successes and failures. Each is registered on first use. */
    private static final class OutcomeHistograms {
        private final HistogramFactory factory;
        private volatile @Nullable Histogram successes;

        OutcomeHistograms(HistogramFactory factory) {
            this.factory = factory;
        }

        void observe(boolean success, long nanos) {
            if (!success) {
                factory.of("false").observeNanos(nanos);
                return;
            }
            if (successes == null) {
                successes = factory.of("true");
            }
            successes.observeNanos(nanos);
        }
    }

    private interface HistogramFactory {
        Histogram of(String success);
    }
}
