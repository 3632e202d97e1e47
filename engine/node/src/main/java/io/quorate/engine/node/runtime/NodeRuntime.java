package io.quorate.engine.node.runtime;

import java.time.InstantSource;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;

/**
 * The clocks, randomness, threads and limits that a member uses. The simulator replaces them to run
 * members deterministically.
 *
 * @param nanoTime a monotonic clock in nanoseconds, for timeouts and durations
 * @param wallClock the time of day, for request IDs and the expiry of JSON Web Tokens
 * @param ticker drives Raft's election and heartbeat timers
 * @param random randomizes election timeouts
 * @param workers runs the event loops
 */
public record NodeRuntime(
        LongSupplier nanoTime,
        InstantSource wallClock,
        Ticker ticker,
        RandomGenerator random,
        Workers workers,
        FlowLimits limits) {
    /** Creates a runtime with the default limits. */
    public NodeRuntime(
            LongSupplier nanoTime,
            InstantSource wallClock,
            Ticker ticker,
            RandomGenerator random,
            Workers workers) {
        this(nanoTime, wallClock, ticker, random, workers, FlowLimits.DEFAULTS);
    }

    /** Returns a runtime with the system clocks and real threads. */
    public static NodeRuntime system() {
        return new NodeRuntime(
                System::nanoTime,
                InstantSource.system(),
                Ticker.system(),
                RandomGenerator.getDefault(),
                Workers.threads());
    }
}
