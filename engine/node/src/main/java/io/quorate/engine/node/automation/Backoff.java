package io.quorate.engine.node.automation;

/** Delays the retry of a failed operation by a few rounds. Not thread-safe. */
final class Backoff {
    private static final int ROUNDS = 8;

    private int remainingRounds;

    /** Records a failure. */
    void start() {
        remainingRounds = ROUNDS;
    }

    /** Counts a round, and returns whether it is too early to retry. */
    boolean skip() {
        if (remainingRounds == 0) return false;
        remainingRounds--;
        return true;
    }
}
