package io.quorate.benchmarks.workload;

import io.quorate.benchmarks.timing.Histogram;

import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** A running source of load. */
public interface LoadGenerator {
    /** Starts the measurement window. */
    void startMeasuring();

    /** Ends the measurement window and returns the recorded latencies. */
    Histogram stopMeasuring();

    /**
     * Returns additional latency series by operation name. Call it after {@link #stopMeasuring()}.
     */
    default Map<String, Histogram> additionalLatencies() {
        return Map.of();
    }

    /**
     * Returns the number of requests that the server rejected temporarily. Call it after {@link
     * #stopMeasuring()}.
     */
    default long rejectedCount() {
        return 0;
    }

    /** Returns a future that completes exceptionally when a request fails. */
    CompletableFuture<Void> failed();

    /** Returns a future that completes when the request limit is reached, if there is one. */
    default CompletableFuture<Void> finished() {
        return new CompletableFuture<>();
    }

    /**
     * Returns the number of clients that wait for a response before sending again; 0 for an open
     * loop.
     */
    default int closedLoopClients() {
        return 0;
    }

    /** Waits until no request is in flight. Call it after {@link #stopMeasuring()}. */
    default void drain() {}
}
