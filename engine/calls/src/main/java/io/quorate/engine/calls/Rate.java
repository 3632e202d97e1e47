package io.quorate.engine.calls;

/**
 * So much a second, in the long run. Whatever is taken moves the time forward until which all is
 * paid for; a call that comes when that is far ahead waits, or goes away. A large piece is let
 * through like a small one, and what follows waits longer. Not thread-safe.
 */
final class Rate {
    /** What may come at once after a rest, in time. */
    static final long BURST_NANOS = 100_000_000;

    private final double nanosEach;
    private long paidUntil;

    /**
     * @param now in nanoseconds, by the clock of all calls here
     */
    Rate(long perSecond, long now) {
        this.nanosEach = 1e9 / perSecond;
        this.paidUntil = now;
    }

    /** How long to wait before the next piece may come; 0 for not at all. */
    long waitNanos(long now) {
        return Math.max(0, paidUntil - BURST_NANOS - now);
    }

    void take(long pieces, long now) {
        paidUntil = Math.max(paidUntil, now) + (long) (pieces * nanosEach);
    }
}
