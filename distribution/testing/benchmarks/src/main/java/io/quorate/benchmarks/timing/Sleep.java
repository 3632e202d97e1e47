package io.quorate.benchmarks.timing;

import java.util.concurrent.locks.LockSupport;

/** Uninterruptible sleeps for scenarios that depend on elapsed time. */
public final class Sleep {
    private Sleep() {}

    public static void millis(long millis) {
        until(System.nanoTime() + millis * 1_000_000);
    }

    /** Sleeps until {@link System#nanoTime()} reaches {@code nanos}. */
    public static void until(long nanos) {
        for (long remaining = nanos - System.nanoTime();
                remaining > 0;
                remaining = nanos - System.nanoTime()) {
            LockSupport.parkNanos(remaining);
        }
    }
}
