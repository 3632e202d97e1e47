package io.quorate.api.metrics;

import java.util.concurrent.atomic.DoubleAdder;
import java.util.concurrent.atomic.LongAdder;

/** Counts observations in buckets. Thread-safe, with low overhead under contention. */
public final class Histogram {
    private static final double NANOS_PER_SECOND = 1e9;

    private final double[] bounds;
    private final LongAdder[] bucketCounts;
    private final DoubleAdder sum = new DoubleAdder();

    Histogram(double[] bounds) {
        this.bounds = bounds.clone();
        this.bucketCounts = new LongAdder[bounds.length + 1];
        for (int i = 0; i < bucketCounts.length; i++) {
            bucketCounts[i] = new LongAdder();
        }
    }

    /**
     * Returns {@code count} bucket bounds that begin at {@code start} and grow by {@code factor}.
     */
    public static double[] exponentialBuckets(double start, double factor, int count) {
        double[] bounds = new double[count];
        double bound = start;
        for (int i = 0; i < count; i++) {
            bounds[i] = bound;
            bound *= factor;
        }
        return bounds;
    }

    public void observe(double value) {
        int i = 0;
        while (i < bounds.length && value > bounds[i]) {
            i++;
        }
        bucketCounts[i].increment();
        sum.add(value);
    }

    /** Records a duration given in nanoseconds as seconds, the unit of etcd's metrics. */
    public void observeNanos(long nanos) {
        observe(nanos / NANOS_PER_SECOND);
    }

    public long count() {
        long total = 0;
        for (LongAdder count : bucketCounts) {
            total += count.sum();
        }
        return total;
    }

    public double sum() {
        return sum.sum();
    }

    double[] bounds() {
        return bounds;
    }

    long bucketCount(int bucket) {
        return bucketCounts[bucket].sum();
    }
}
