package io.quorate.api.common;

import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;

/**
 * A retry delay that doubles with each consecutive failure, up to a maximum. The caller counts the
 * failures, and chooses the unit of time. Immutable.
 *
 * @param initial the delay after the first failure; not negative
 * @param max the longest delay; not negative. It also limits the first delay.
 */
public record ExponentialBackoff(long initial, long max) {
    /** Returns a backoff whose unit is the nanosecond. */
    public static ExponentialBackoff ofNanos(Duration initial, Duration max) {
        return new ExponentialBackoff(initial.toNanos(), max.toNanos());
    }

    /** Returns the delay after any number of consecutive failures, or 0 if there has been none. */
    public long delay(long failures) {
        if (failures <= 0) return 0;
        long doublings = Math.min(failures - 1, Long.SIZE - 1);
        return initial > max >> doublings ? max : initial << doublings;
    }

    /**
     * Returns a random value between half and all of {@link #delay}, so that callers that have
     * failed together do not retry together.
     */
    public long jitteredDelay(long failures) {
        long ceiling = delay(failures);
        return ceiling - ThreadLocalRandom.current().nextLong(ceiling / 2 + 1);
    }
}
