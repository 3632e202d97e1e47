package io.quorate.engine.node.membership;

import io.quorate.engine.state.command.Command;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/**
 * Chooses the revision at which a restored cluster starts (ADR 57). The same rules choose its v2
 * index.
 *
 * <p>The revision clock counts steps of 10 microseconds since 2026. No cluster sustains 100,000
 * writes per second, so the clock is ahead of every revision since any earlier restore. It stays
 * below 10^14 until 2057.
 */
final class RevisionClock {
    /** Lua's {@code cjson} writes smaller numbers exactly, and rounds all others. */
    static final long EXACT_LIMIT = 100_000_000_000_000L;

    private static final Instant ORIGIN = Instant.parse("2026-01-01T00:00:00Z");

    /** A wall clock that shows an earlier time is slow. */
    private static final Instant EARLIEST_TIME = Instant.parse("2027-01-01T00:00:00Z");

    private static final long STEPS_PER_MILLISECOND = 100;

    /** The value of a clock that was never set. It covers 11 days at 1,000 writes per second. */
    private static final long MIN_VALUE = 1_000_000_000;

    /**
     * The steps during {@link RestoreCompleter#HOLD_OFF}. A revision may rise by this much without
     * overtaking the true time, whatever the wall clock shows.
     */
    private static final long MIN_BUMP =
            RestoreCompleter.HOLD_OFF.toMillis() * STEPS_PER_MILLISECOND;

    /** A revision with a greater lead over a plausible wall clock has itself left the true time. */
    private static final Duration MAX_CLOCK_LAG = Duration.ofDays(30);

    private RevisionClock() {}

    /**
     * Returns the revision at which a restored cluster starts.
     *
     * @param minBump the least amount by which the revision must rise; not negative
     */
    static long after(long restoredRevision, long minBump, Instant now) {
        long max = Command.CompleteRestore.MAX_REVISION;
        long restored = Math.min(restoredRevision, max);
        long bump = Math.clamp(minBump, Math.min(MIN_BUMP, max - restored), max - restored);
        long bumped = restored + bump + growth(restored, now);
        return Math.min(Math.max(bumped, value(restored, now)), max);
    }

    /** Returns whether a revision has a lead that the next restore's hold-off does not make up. */
    static boolean isAhead(long revision, Instant now) {
        return revision > value(revision, now) + MIN_BUMP / 2;
    }

    /**
     * Returns an addition to the bump that grows with the time, so that a repeated restore ends up
     * higher even while the bump exceeds the clock.
     */
    private static long growth(long restored, Instant now) {
        long lag = value(restored, now) - restored;
        // At half its speed, the clock soon takes over again.
        if (lag >= 0) return lag / 2;
        // If the wall clock is slow, any growth could overtake the true time.
        boolean mayBeSlow =
                now.isBefore(EARLIEST_TIME) || value(restored, now.plus(MAX_CLOCK_LAG)) >= restored;
        return mayBeSlow ? 0 : ORIGIN.until(now, ChronoUnit.MILLIS);
    }

    /** Returns the value of the clock for a store that has a revision. */
    private static long value(long revision, Instant time) {
        // Stored revisions above the limit count microseconds since 1970, and must keep rising.
        if (revision >= EXACT_LIMIT) return Instant.EPOCH.until(time, ChronoUnit.MICROS);
        long steps = ORIGIN.until(time, ChronoUnit.MILLIS) * STEPS_PER_MILLISECOND;
        // The milliseconds keep a clock running that is years behind. The steps pass them in 2026.
        return Math.max(steps, MIN_VALUE + Math.max(time.toEpochMilli(), 0));
    }
}
