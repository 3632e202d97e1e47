package io.quorate.api.common;

import java.time.Duration;
import java.util.OptionalLong;

/** Limits the rate of one kind of log entry, and counts the omitted entries. Thread-safe. */
public final class LogLimiter {
    private final int maxEntries;
    private final long intervalNanos;

    // Guarded by this.
    private long intervalStartNanos;
    private int entries;
    private long suppressed;

    /** Allows a positive number of entries in each interval. An entry starts the interval. */
    public LogLimiter(int maxEntries, Duration interval) {
        this.maxEntries = maxEntries;
        this.intervalNanos = interval.toNanos();
    }

    /** Returns a limiter for a warning that load can cause with each request. */
    public static LogLimiter forWarningsUnderLoad() {
        return new LogLimiter(10, Duration.ofMinutes(1));
    }

    /**
     * Asks whether an entry may be logged.
     *
     * @param nowNanos the time of a monotonic clock
     * @return the number of entries omitted since the previous one, or empty to omit this one
     */
    public synchronized OptionalLong tryAcquire(long nowNanos) {
        if (entries == 0 || nowNanos - intervalStartNanos >= intervalNanos) {
            intervalStartNanos = nowNanos;
            entries = 0;
        }
        if (entries == maxEntries) {
            suppressed++;
            return OptionalLong.empty();
        }
        entries++;
        long omitted = suppressed;
        suppressed = 0;
        return OptionalLong.of(omitted);
    }
}
