package io.quorate.benchmarks.timing;

import org.HdrHistogram.Histogram;

/**
 * Latencies in nanoseconds: an HdrHistogram with a precision of 1 percent, and the exact maximum.
 * Not thread-safe; each thread records into its own histogram, and they are merged afterwards.
 */
public final class LatencyHistogram {
    private static final int SIGNIFICANT_DIGITS = 2;

    private final Histogram values = new Histogram(SIGNIFICANT_DIGITS);
    private long max;

    /** Records a latency, which must not be negative. */
    public void record(long nanos) {
        values.recordValue(nanos);
        max = Math.max(max, nanos);
    }

    public void add(LatencyHistogram other) {
        values.add(other.values);
        max = Math.max(max, other.max);
    }

    public long count() {
        return values.getTotalCount();
    }

    public long max() {
        return max;
    }

    /** Returns the latency at a quantile between 0 and 1. */
    public long quantile(double quantile) {
        return Math.min(values.getValueAtPercentile(100 * quantile), max);
    }

    /**
     * Returns a copy that is corrected for coordinated omission: it includes the requests that a
     * client with a fixed interval would have sent while it was waiting for a response.
     */
    public LatencyHistogram correctedForCoordinatedOmission(long intervalNanos) {
        if (intervalNanos < 1) throw new IllegalArgumentException("the interval must be positive");
        LatencyHistogram corrected = new LatencyHistogram();
        corrected.values.addWhileCorrectingForCoordinatedOmission(values, intervalNanos);
        corrected.max = max;
        return corrected;
    }
}
