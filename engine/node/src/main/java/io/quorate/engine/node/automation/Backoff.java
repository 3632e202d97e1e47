package io.quorate.engine.node.automation;

/** Delays the retry of a failed operation by a number of rounds. Not thread-safe. */
final class Backoff {
    private static final int MIN_ROUNDS = 8;

    private final int maxRounds;
    private int nextRounds = MIN_ROUNDS;
    private int remainingRounds;

    /** Creates a short, constant delay. */
    Backoff() {
        this(MIN_ROUNDS);
    }

    /** Creates a delay that doubles with each failure, up to a limit. */
    Backoff(int maxRounds) {
        this.maxRounds = maxRounds;
    }

    /** Records a failure. */
    void start() {
        remainingRounds = nextRounds;
        nextRounds = Math.min(2 * nextRounds, maxRounds);
    }

    /** Forgets all failures. */
    void reset() {
        remainingRounds = 0;
        nextRounds = MIN_ROUNDS;
    }

    /** Counts a round, and returns whether it is too early to retry. */
    boolean skip() {
        if (remainingRounds == 0) return false;
        remainingRounds--;
        return true;
    }
}
