package io.quorate.engine.service.policy;

/**
 * So much a second, in the long run. Whatever is taken moves the time forward until which all is
 * paid for; a call that comes when that is far ahead waits, or goes away. A large piece is let
 * through like a small one, and what follows waits longer. Not thread-safe.
 */
final class RateLimiter {
    /** What may come at once after a rest, in time. */
    static final long BURST_NANOS = 100_000_000;

    private final double nanosPerUnit;
    private long theoreticalArrivalNanos;

    /**
     * @param now in nanoseconds, by the clock of all calls here
     */
    RateLimiter(long perSecond, long now) {
        this.nanosPerUnit = 1e9 / perSecond;
        this.theoreticalArrivalNanos = now;
    }

    /** How long to wait before the next piece may come; 0 for not at all. */
    long delayNanos(long now) {
        return Math.max(0, theoreticalArrivalNanos - BURST_NANOS - now);
    }

    void consume(long units, long now) {
        theoreticalArrivalNanos =
                Math.max(theoreticalArrivalNanos, now) + (long) (units * nanosPerUnit);
    }
}
