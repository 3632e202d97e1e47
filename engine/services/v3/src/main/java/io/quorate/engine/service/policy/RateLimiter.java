package io.quorate.engine.service.policy;

/**
 * A rate limiter (generic cell rate algorithm, GCRA) with a 100 ms burst. Each consumed unit
 * advances a theoretical arrival time, and a request must wait while that time is more than 100 ms
 * in the future. An oversized request is admitted and delays later requests. Not thread-safe.
 */
final class RateLimiter {
    /** The burst allowed after an idle period, as time at the configured rate. */
    static final long BURST_NANOS = 100_000_000;

    private final double nanosPerUnit;
    private long theoreticalArrivalNanos;

    /**
     * Creates a rate limiter.
     *
     * @param now the current time in nanoseconds, from the clock used for all later calls
     */
    RateLimiter(long perSecond, long now) {
        this.nanosPerUnit = 1e9 / perSecond;
        this.theoreticalArrivalNanos = now;
    }

    /** Returns how long the next request must wait; 0 if it can proceed immediately. */
    long delayNanos(long now) {
        return Math.max(0, theoreticalArrivalNanos - BURST_NANOS - now);
    }

    void consume(long units, long now) {
        theoreticalArrivalNanos =
                Math.max(theoreticalArrivalNanos, now) + (long) (units * nanosPerUnit);
    }
}
