package io.quorate.engine.service.console.query;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * Where heavy questions work: one at a time, in turns. After each turn the lane stays shut for
 * three times as long, so all consoles together take a quarter of one processor. Turns are measured
 * by the clock: on a busy member they get less done, and the rests grow. Thread-safe.
 */
public final class QueryThrottle {
    static final int MAX_QUERIES = 32;
    private static final int PAUSE_RATIO = 3;

    /** A turn that took very long was held up; it did not work for all that time. */
    private static final long MAX_PAUSE_NANOS = Duration.ofMillis(100).toNanos();

    private final Semaphore admissions = new Semaphore(MAX_QUERIES);
    private final Semaphore sliceLock = new Semaphore(1, true);
    private final LongSupplier nanoTime;
    private final LongConsumer parkNanos;

    // Guarded by the turn.
    private long sliceStartNanos;
    private long pausedUntilNanos;

    public QueryThrottle(LongSupplier nanoTime, LongConsumer parkNanos) {
        this.nanoTime = nanoTime;
        this.parkNanos = parkNanos;
        this.pausedUntilNanos = now();
    }

    long now() {
        return nanoTime.getAsLong();
    }

    /**
     * Waits for the first turn.
     *
     * @throws ConsoleException when too many wait already
     */
    void enter() {
        if (!admissions.tryAcquire()) {
            throw new ConsoleException(429, "the console is busy; ask again soon");
        }
        beginSlice();
    }

    /** How long the current turn has lasted. */
    long sliceNanos() {
        return now() - sliceStartNanos;
    }

    /** Lets the others go first. */
    void yieldSlice() {
        endSlice();
        beginSlice();
    }

    void leave() {
        endSlice();
        admissions.release();
    }

    private void beginSlice() {
        sliceLock.acquireUninterruptibly();
        while (pausedUntilNanos - now() > 0) parkNanos.accept(pausedUntilNanos - now());
        sliceStartNanos = now();
    }

    private void endSlice() {
        pausedUntilNanos = now() + Math.min(MAX_PAUSE_NANOS, PAUSE_RATIO * sliceNanos());
        sliceLock.release();
    }
}
