package io.quorate.engine.service.console.query;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * Runs expensive console queries one at a time, in time slices. Each slice is followed by a pause
 * three times as long, so all console users together use at most a quarter of one CPU. Slices are
 * measured in elapsed time, so on a busy member they do less work and the pauses grow. Thread-safe.
 */
public final class QueryThrottle {
    static final int MAX_QUERIES = 32;
    private static final int PAUSE_RATIO = 3;

    /**
     * The maximum pause. A very long slice was mostly stalled rather than using the CPU, so it
     * needs no proportional pause.
     */
    private static final long MAX_PAUSE_NANOS = Duration.ofMillis(100).toNanos();

    private final Semaphore queryPermits = new Semaphore(MAX_QUERIES);
    private final Semaphore sliceLock = new Semaphore(1, true);
    private final LongSupplier nanoTime;
    private final LongConsumer parkNanos;

    // Guarded by sliceLock.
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
     * Waits for the first slice.
     *
     * @throws ConsoleException if too many queries are already waiting
     */
    void acquire() {
        if (!queryPermits.tryAcquire()) {
            throw new ConsoleException(429, "the console is busy; try again shortly");
        }
        beginSlice();
    }

    /** Returns the elapsed time of the current slice. */
    long sliceNanos() {
        return now() - sliceStartNanos;
    }

    /** Ends the current slice and waits for the next, behind other queries. */
    void yieldSlice() {
        endSlice();
        beginSlice();
    }

    void release() {
        endSlice();
        queryPermits.release();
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
