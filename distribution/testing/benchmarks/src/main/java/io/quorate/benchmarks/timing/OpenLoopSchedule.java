package io.quorate.benchmarks.timing;

/**
 * Evenly spaced, drift-free send times for an open loop.
 *
 * @param requestsPerSecond the request rate; positive
 */
public record OpenLoopSchedule(double requestsPerSecond, long startNanos) {
    public long dueNanos(long sequence) {
        return startNanos + (long) (sequence * 1e9 / requestsPerSecond);
    }
}
