package io.quorate.api.metrics;

import java.util.concurrent.atomic.LongAdder;

/** A monotonically increasing counter. Thread-safe, with low overhead under contention. */
public final class Counter {
    private final LongAdder value = new LongAdder();

    Counter() {}

    public void increment() {
        value.increment();
    }

    /**
     * Adds to the counter.
     *
     * @param amount must not be negative
     */
    public void add(long amount) {
        value.add(amount);
    }

    public long value() {
        return value.sum();
    }
}
