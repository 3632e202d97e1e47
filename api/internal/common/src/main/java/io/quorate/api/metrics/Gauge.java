package io.quorate.api.metrics;

import java.util.concurrent.atomic.LongAdder;

/** A value that can increase and decrease. Thread-safe. */
public final class Gauge {
    private final LongAdder deltaSinceSet = new LongAdder();
    private volatile double baseValue;

    Gauge() {}

    /** Sets the value. A concurrent {@link #add} may be lost. */
    public void set(double value) {
        deltaSinceSet.reset();
        baseValue = value;
    }

    public void add(long delta) {
        deltaSinceSet.add(delta);
    }

    public double value() {
        return baseValue + deltaSinceSet.sum();
    }
}
