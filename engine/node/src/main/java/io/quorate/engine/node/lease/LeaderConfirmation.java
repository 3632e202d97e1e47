package io.quorate.engine.node.lease;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Shares one confirmation by a quorum among the renewals of half an election timeout. Thread-safe.
 *
 * <p>A confirmation that was requested at time {@code t} shows that no later leader had been
 * elected by then. Every later leader adds an election timeout to each lease, so it honors all
 * renewals up to {@code t} plus that timeout, however quickly it is elected. The other half is a
 * margin for clock drift.
 */
final class LeaderConfirmation {
    private record Request(long startNanos, CompletableFuture<Void> result) {}

    private final Supplier<CompletableFuture<Void>> confirmLeader;
    private final long validityNanos;
    private volatile @Nullable Request lastRequest;

    LeaderConfirmation(Supplier<CompletableFuture<Void>> confirmLeader, long electionTimeoutNanos) {
        this.confirmLeader = confirmLeader;
        this.validityNanos = electionTimeoutNanos / 2;
    }

    /**
     * Returns a confirmation, possibly still in progress, that covers a renewal. Concurrent callers
     * may each request one.
     *
     * @param now the monotonic time of the renewal, in nanoseconds
     */
    CompletableFuture<Void> covering(long now) {
        Request request = lastRequest;
        if (request == null
                || now - request.startNanos > validityNanos
                || request.result.isCompletedExceptionally()) {
            request = new Request(now, confirmLeader.get());
            lastRequest = request;
        }
        return request.result;
    }
}
