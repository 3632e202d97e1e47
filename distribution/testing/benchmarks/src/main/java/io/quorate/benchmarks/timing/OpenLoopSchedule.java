package io.quorate.benchmarks.timing;

/**
 * Evenly spaced, drift-free send times for an open loop.
 *
 * @param perSecond the request rate; positive
 */
public record OpenLoopSchedule(double perSecond, long startNanos) {
    public long dueNanos(long sequence) {
        return startNanos + (long) (sequence * 1e9 / perSecond);
    }
}
