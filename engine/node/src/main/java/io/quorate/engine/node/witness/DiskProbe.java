package io.quorate.engine.node.witness;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Tests once per election timeout whether the disk could store a fork. A preallocated or idle log
 * hides a full disk. Only the status depends on the result. Not thread-safe.
 */
final class DiskProbe {
    /** A test that takes this many election timeouts is reported as a failure. */
    private static final int OVERDUE_TIMEOUTS = 5;

    private final Supplier<CompletableFuture<Void>> starter;
    private final long electionTicks;

    private CompletableFuture<Void> test;
    private long elapsedTicks;
    private Optional<String> failure = Optional.empty();

    DiskProbe(Supplier<CompletableFuture<Void>> starter, int electionTicks) {
        this.starter = starter;
        this.electionTicks = electionTicks;
        this.test = starter.get();
    }

    void tick() {
        elapsedTicks++;
        if (!test.isDone()) {
            if (elapsedTicks >= OVERDUE_TIMEOUTS * electionTicks) {
                failure = Optional.of("the disk does not respond");
            }
            return;
        }
        failure =
                test.isCompletedExceptionally()
                        ? Optional.of(test.exceptionNow().toString())
                        : Optional.empty();
        if (elapsedTicks >= electionTicks) {
            elapsedTicks = 0;
            test = starter.get();
        }
    }

    /** Returns why the last test has failed, if it has. */
    Optional<String> failure() {
        return failure;
    }
}
