package io.quorate.benchmarks.report;

import io.quorate.benchmarks.timing.Histogram;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Latencies by the second in which their calls were due. Any thread may use it. */
public final class LatencyTimeline {
    private final long startNanos;
    private final List<Histogram> seconds = new ArrayList<>();

    /**
     * @param startNanos {@link System#nanoTime()} at the beginning of second 0
     */
    public LatencyTimeline(long startNanos) {
        this.startNanos = startNanos;
    }

    /** The second that a time of {@link System#nanoTime()} lies in. */
    public int secondOf(long nanos) {
        return (int) TimeUnit.NANOSECONDS.toSeconds(nanos - startNanos);
    }

    public synchronized void record(long dueNanos, long endNanos) {
        int second = secondOf(dueNanos);
        while (seconds.size() <= second) seconds.add(new Histogram());
        seconds.get(second).record(Math.max(0, endNanos - dueNanos));
    }

    /** All calls that were due in this second or later. */
    public Histogram from(int second) {
        return between(second, Integer.MAX_VALUE);
    }

    /** The same, before the second {@code end}. */
    public synchronized Histogram between(int second, int end) {
        Histogram merged = new Histogram();
        seconds.stream().limit(end).skip(second).forEach(merged::add);
        return merged;
    }

    /** One moment for each second that had calls. */
    public synchronized List<ResultFile.Sample> samples() {
        List<ResultFile.Sample> samples = new ArrayList<>();
        for (int second = 0; second < seconds.size(); second++) {
            Histogram latencies = seconds.get(second);
            if (latencies.count() == 0) continue;
            samples.add(
                    new ResultFile.Sample(
                            second, latencies.quantile(0.5) / 1e3, latencies.quantile(0.99) / 1e3));
        }
        return samples;
    }
}
