package io.quorate.engine.simulator.storage;

import java.util.List;

/** The durable medium behind a simulated log. */
public interface StableStorage {
    /** Performs a write, which is durable on return. */
    void write(LogImage.Op op);

    /**
     * Simulates a power failure during the given writes, which are in order.
     *
     * @return the log as it is recovered afterwards
     */
    LogImage crash(List<LogImage.Op> inProgress);

    /** Creates the storage for a named machine. */
    @FunctionalInterface
    interface Factory {
        StableStorage create(String machine, java.util.random.RandomGenerator random);
    }
}
