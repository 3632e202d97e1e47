package io.quorate.benchmarks.timing;

/**
 * When the calls of an open loop are due: evenly spaced, without drift.
 *
 * @param perSecond above 0
 */
public record OpenLoopSchedule(double perSecond, long startNanos) {
    public long dueNanos(long sequence) {
        return startNanos + (long) (sequence * 1e9 / perSecond);
    }
}
