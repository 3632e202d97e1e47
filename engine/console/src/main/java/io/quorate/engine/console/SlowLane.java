package io.quorate.engine.console;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * Where heavy questions work: one at a time, in turns. After each turn the lane stays shut for
 * three times as long, so all consoles together take a quarter of one processor. Turns are measured
 * by the clock: on a busy member they get less done, and the rests grow. Thread-safe.
 */
final class SlowLane {
    static final int QUESTIONS_MAX = 32;
    private static final int REST_PER_WORK = 3;

    /** A turn that took very long was held up; it did not work for all that time. */
    private static final long REST_NANOS_MAX = Duration.ofMillis(100).toNanos();

    private final Semaphore places = new Semaphore(QUESTIONS_MAX);
    private final Semaphore turn = new Semaphore(1, true);
    private final LongSupplier nanoTime;
    private final LongConsumer parkNanos;

    // Guarded by the turn.
    private long turnBegan;
    private long shutUntil;

    SlowLane(LongSupplier nanoTime, LongConsumer parkNanos) {
        this.nanoTime = nanoTime;
        this.parkNanos = parkNanos;
        this.shutUntil = now();
    }

    long now() {
        return nanoTime.getAsLong();
    }

    /**
     * Waits for the first turn.
     *
     * @throws Refusal when too many wait already
     */
    void enter() {
        if (!places.tryAcquire()) throw new Refusal(429, "the console is busy; ask again soon");
        beginTurn();
    }

    /** How long the current turn has lasted. */
    long turnNanos() {
        return now() - turnBegan;
    }

    /** Lets the others go first. */
    void nextTurn() {
        endTurn();
        beginTurn();
    }

    void leave() {
        endTurn();
        places.release();
    }

    private void beginTurn() {
        turn.acquireUninterruptibly();
        while (shutUntil - now() > 0) parkNanos.accept(shutUntil - now());
        turnBegan = now();
    }

    private void endTurn() {
        shutUntil = now() + Math.min(REST_NANOS_MAX, REST_PER_WORK * turnNanos());
        turn.release();
    }
}
