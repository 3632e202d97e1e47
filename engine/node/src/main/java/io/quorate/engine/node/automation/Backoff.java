package io.quorate.engine.node.automation;

import io.quorate.api.common.ExponentialBackoff;

/** Delays the retry of a failed operation by a number of rounds. Not thread-safe. */
final class Backoff {
    private static final int MIN_ROUNDS = 8;

    private final ExponentialBackoff rounds;
    private long failures;
    private long remainingRounds;

    /** Creates a short, constant delay. */
    Backoff() {
        this(MIN_ROUNDS);
    }

    /** Creates a delay that doubles with each failure, up to a limit. */
    Backoff(int maxRounds) {
        this.rounds = new ExponentialBackoff(MIN_ROUNDS, maxRounds);
    }

    /** Records a failure. */
    void start() {
        remainingRounds = rounds.delay(++failures);
    }

    /** Forgets all failures. */
    void reset() {
        remainingRounds = 0;
        failures = 0;
    }

    /** Counts a round, and returns whether it is too early to retry. */
    boolean skip() {
        if (remainingRounds == 0) return false;
        remainingRounds--;
        return true;
    }
}
