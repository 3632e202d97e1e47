package io.quorate.benchmarks.report;

import io.quorate.benchmarks.timing.Histogram;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Latencies grouped by the second in which their requests were scheduled. Thread-safe. */
public final class LatencyTimeline {
    private final long startNanos;
    private final List<Histogram> histogramsBySecond = new ArrayList<>();

    /**
     * Creates an empty timeline.
     *
     * @param startNanos the {@link System#nanoTime()} at which second 0 starts
     */
    public LatencyTimeline(long startNanos) {
        this.startNanos = startNanos;
    }

    /** Returns the second that contains a {@link System#nanoTime()} value. */
    public int secondOf(long nanos) {
        return (int) TimeUnit.NANOSECONDS.toSeconds(nanos - startNanos);
    }

    public synchronized void record(long dueNanos, long endNanos) {
        int second = secondOf(dueNanos);
        while (histogramsBySecond.size() <= second) histogramsBySecond.add(new Histogram());
        histogramsBySecond.get(second).record(Math.max(0, endNanos - dueNanos));
    }

    /** Returns the latencies of the requests scheduled in this second or later. */
    public Histogram latenciesFrom(int second) {
        return latenciesBetween(second, Integer.MAX_VALUE);
    }

    /**
     * Returns the latencies of the requests scheduled from {@code startSecond} (inclusive) to
     * {@code endSecond} (exclusive).
     */
    public synchronized Histogram latenciesBetween(int startSecond, int endSecond) {
        Histogram merged = new Histogram();
        histogramsBySecond.stream().limit(endSecond).skip(startSecond).forEach(merged::add);
        return merged;
    }

    /** Returns one sample for each second that had requests. */
    public synchronized List<ResultFile.Sample> samples() {
        List<ResultFile.Sample> samples = new ArrayList<>();
        for (int second = 0; second < histogramsBySecond.size(); second++) {
            Histogram latencies = histogramsBySecond.get(second);
            if (latencies.count() == 0) continue;
            samples.add(
                    new ResultFile.Sample(
                            second, latencies.quantile(0.5) / 1e3, latencies.quantile(0.99) / 1e3));
        }
        return samples;
    }
}
