package io.quorate.benchmarks.timing;

import java.util.concurrent.locks.LockSupport;

/** Waiting for time to pass, which is what some measurements consist of. */
public final class Sleep {
    private Sleep() {}

    public static void millis(long millis) {
        until(System.nanoTime() + millis * 1_000_000);
    }

    /** Until {@link System#nanoTime()} is that late. */
    public static void until(long nanos) {
        for (long remaining = nanos - System.nanoTime();
                remaining > 0;
                remaining = nanos - System.nanoTime()) {
            LockSupport.parkNanos(remaining);
        }
    }
}
