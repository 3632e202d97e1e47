package io.quorate.engine.backup.capture;

import java.time.Duration;
import java.util.function.LongSupplier;

/** Measures the time since it was created or restarted. Not thread-safe. */
final class Stopwatch {
    private final LongSupplier nanoTime;
    private long start;
    private boolean expired;

    Stopwatch(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        this.start = nanoTime.getAsLong();
    }

    void restart() {
        start = nanoTime.getAsLong();
        expired = false;
    }

    /** Makes every duration count as elapsed, until the next restart. */
    void expire() {
        expired = true;
    }

    boolean hasElapsed(Duration duration) {
        return expired || nanoTime.getAsLong() - start >= duration.toNanos();
    }
}
