package io.quorate.engine.node.lease;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * A leader lease (Raft dissertation, section 6.4.1): one confirmation by a quorum covers the
 * renewals of a fifth of an election timeout. Thread-safe.
 *
 * <p>A confirmation that was requested at time {@code t} shows that no later leader had been
 * elected by then. However quickly one is elected, no lease ends in its term before {@code t} plus
 * {@link #revocationDelayNanos}: members hold back revocations for that long, and the new leader
 * adds an election timeout to each lease.
 */
public final class LeaderConfirmation {
    private record Request(long startNanos, CompletableFuture<Void> result) {
        boolean isUsable(long now, long maxAgeNanos) {
            return now - startNanos <= maxAgeNanos && !result.isCompletedExceptionally();
        }
    }

    private final Supplier<CompletableFuture<Void>> confirmLeader;
    private final long validityNanos;
    private volatile @Nullable Request lastRequest;
    private volatile @Nullable Request previousRequest;

    LeaderConfirmation(Supplier<CompletableFuture<Void>> confirmLeader, long electionTimeoutNanos) {
        this.confirmLeader = confirmLeader;
        this.validityNanos = electionTimeoutNanos / 5;
    }

    /**
     * Returns how long a member must know the leader of a term before it proposes a revocation in
     * that term. It exceeds the validity of a confirmation by 25%, as a margin for clock drift.
     */
    public static long revocationDelayNanos(long electionTimeoutNanos) {
        return electionTimeoutNanos / 4;
    }

    /**
     * Returns a confirmation, possibly still in progress, that covers a renewal. The next one is
     * requested after half of the validity, so that frequent renewals never wait for a quorum.
     * Concurrent callers may each request one.
     *
     * @param now the monotonic time of the renewal, in nanoseconds
     */
    CompletableFuture<Void> covering(long now) {
        Request last = requestIfOlder(now, validityNanos / 2);
        Request previous = previousRequest;
        return previous != null && previous.isUsable(now, validityNanos)
                ? previous.result
                : last.result;
    }

    /**
     * Requests a confirmation for future renewals, unless there is a very recent one.
     *
     * @param now the monotonic time, in nanoseconds
     */
    void refresh(long now) {
        requestIfOlder(now, validityNanos / 4);
    }

    private Request requestIfOlder(long now, long maxAgeNanos) {
        Request last = lastRequest;
        if (last != null && last.isUsable(now, maxAgeNanos)) return last;
        previousRequest = last;
        var next = new Request(now, confirmLeader.get());
        lastRequest = next;
        return next;
    }
}
