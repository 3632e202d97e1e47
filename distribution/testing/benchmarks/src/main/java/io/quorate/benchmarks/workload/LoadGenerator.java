package io.quorate.benchmarks.workload;

import io.quorate.benchmarks.timing.Histogram;

import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** A load under way. */
public interface LoadGenerator {
    /** From now on what comes is counted. */
    void startMeasuring();

    /** What was counted; nothing more is. */
    Histogram stopMeasuring();

    /** What else was counted, by title; after {@link #stopMeasuring()}. */
    default Map<String, Histogram> details() {
        return Map.of();
    }

    /**
     * Calls that the server refused for now, and that were made again; after {@link
     * #stopMeasuring()}.
     */
    default long rejectedCount() {
        return 0;
    }

    /** Completes exceptionally when a call fails. */
    CompletableFuture<Void> failed();

    /** Completes when enough was measured, if that is not a matter of time. */
    default CompletableFuture<Void> finished() {
        return new CompletableFuture<>();
    }

    /** How many callers wait for their answer before they ask again; 0 = none does. */
    default int closedLoopClients() {
        return 0;
    }

    /** Waits, after the end, until nothing is under way any more. */
    default void drain() {}
}
