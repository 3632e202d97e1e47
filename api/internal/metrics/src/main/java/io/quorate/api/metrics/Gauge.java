package io.quorate.api.metrics;

import java.util.concurrent.atomic.LongAdder;

/** A value that can increase and decrease. Thread-safe. */
public final class Gauge {
    private final LongAdder changes = new LongAdder();
    private volatile double base;

    Gauge() {}

    /** Sets the value. A concurrent {@link #add} may be lost. */
    public void set(double value) {
        changes.reset();
        base = value;
    }

    public void add(long delta) {
        changes.add(delta);
    }

    public double value() {
        return base + changes.sum();
    }
}
