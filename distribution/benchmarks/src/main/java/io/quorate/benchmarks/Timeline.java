package io.quorate.benchmarks;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Latencies by the second in which their calls were due. Any thread may use it. */
final class Timeline {
    private final long beginNanos;
    private final List<Histogram> seconds = new ArrayList<>();

    /**
     * @param beginNanos {@link System#nanoTime()} at the beginning of second 0
     */
    Timeline(long beginNanos) {
        this.beginNanos = beginNanos;
    }

    /** The second that a time of {@link System#nanoTime()} lies in. */
    int second(long nanos) {
        return (int) TimeUnit.NANOSECONDS.toSeconds(nanos - beginNanos);
    }

    synchronized void record(long dueNanos, long endNanos) {
        int second = second(dueNanos);
        while (seconds.size() <= second) seconds.add(new Histogram());
        seconds.get(second).record(Math.max(0, endNanos - dueNanos));
    }

    /** All calls that were due in this second or later. */
    Histogram from(int second) {
        return between(second, Integer.MAX_VALUE);
    }

    /** The same, before the second {@code end}. */
    synchronized Histogram between(int second, int end) {
        Histogram all = new Histogram();
        seconds.stream().limit(end).skip(second).forEach(all::add);
        return all;
    }

    /** One moment for each second that had calls. */
    synchronized List<Results.Moment> moments() {
        List<Results.Moment> moments = new ArrayList<>();
        for (int second = 0; second < seconds.size(); second++) {
            Histogram calls = seconds.get(second);
            if (calls.count() == 0) continue;
            moments.add(
                    new Results.Moment(
                            second, calls.quantile(0.5) / 1e3, calls.quantile(0.99) / 1e3));
        }
        return moments;
    }
}
