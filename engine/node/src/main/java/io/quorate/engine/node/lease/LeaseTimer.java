package io.quorate.engine.node.lease;

import static java.util.Objects.requireNonNull;

import io.quorate.engine.state.lease.Lease;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Tracks the expiry of one lease on the leader.
 *
 * <pre>
 * running  --renew-->  running  --expire, after the deadline-->  expired  --markRevoked-->  revoked
 * </pre>
 *
 * Renewal and expiry are mutually exclusive: an expired lease is never renewed, and a lease that
 * was renewed in time is not revoked for its old deadline.
 *
 * <p>The timer also knows whether the log may hold a checkpoint of the lease (ADR 58):
 *
 * <pre>
 * clear  --checkpoint-->  checkpointed  --beginClear-->  clearing  --endClear-->  clear
 *                              ^-------------endClear, after a failure------'
 * </pre>
 *
 * Thread-safe.
 */
final class LeaseTimer {
    private static final long NANOS_PER_SECOND = TimeUnit.SECONDS.toNanos(1);

    /** The time without a renewal, as a fraction of the TTL, that a live holder does not reach. */
    private static final double RENEWAL_PERIOD = 0.4;

    /** The time between two checkpoints is the time since the last renewal divided by this. */
    private static final int CHECKPOINT_DIVISOR = 4;

    private static final long MAX_CHECKPOINT_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(5);

    private final long id;
    private final long ttl;
    private long deadline;
    private boolean expired;
    private boolean revoked;
    private @Nullable CompletableFuture<Void> revocationFuture;

    /** When the timer was started or last renewed. */
    private long startTime;

    /** The seconds that were left then, without the extension of a new leader. */
    private long startTtl;

    private boolean renewed;
    private boolean checkpointed;
    private @Nullable CompletableFuture<Void> clearFuture;

    /**
     * Creates a running timer. Times are in nanoseconds of the monotonic clock.
     *
     * @param deadline the expiry time, at least the lease's effective TTL after {@code now}
     */
    LeaseTimer(Lease lease, long deadline, long now) {
        this.id = lease.id();
        this.ttl = lease.ttl();
        this.deadline = deadline;
        this.startTime = now;
        this.startTtl = lease.effectiveTtl();
        this.checkpointed = lease.remainingTtl() > 0;
    }

    long id() {
        return id;
    }

    /** Returns the granted TTL in seconds. */
    long ttl() {
        return ttl;
    }

    synchronized long deadline() {
        return deadline;
    }

    synchronized boolean isExpired() {
        return expired;
    }

    synchronized boolean isDue(long now) {
        return expired || deadline - now <= 0;
    }

    /** Extends the deadline. Returns false if it has already passed. */
    synchronized boolean tryRenew(long now) {
        if (isDue(now)) {
            return false;
        }
        // A concurrent renewal may have read the clock later.
        if (renewed && now - startTime < 0) return true;
        deadline = now + ttl * NANOS_PER_SECOND;
        startTime = now;
        startTtl = ttl;
        renewed = true;
        return true;
    }

    /**
     * Returns the remaining TTL to record, in seconds rounded up, and notes that it may be
     * recorded. Returns 0 if no checkpoint is needed now.
     */
    synchronized long checkpoint(long now) {
        long idleNanos = now - startTime;
        long remaining = Math.max(1, startTtl - idleNanos / NANOS_PER_SECOND);
        if (clearFuture != null || idleNanos < quietNanos() || remaining >= startTtl) return 0;
        checkpointed = true;
        return remaining;
    }

    /** Returns when to call {@link #checkpoint} again. */
    synchronized long nextCheckpointTime(long now) {
        long idleNanos = now - startTime;
        if (idleNanos < quietNanos()) return startTime + quietNanos();
        return now
                + Math.clamp(
                        idleNanos / CHECKPOINT_DIVISOR,
                        NANOS_PER_SECOND,
                        MAX_CHECKPOINT_INTERVAL_NANOS);
    }

    /** Returns how long after its start the timer takes no checkpoint, to spare a live holder. */
    private long quietNanos() {
        if (!renewed) return 0;
        double nanos = (ttl * RENEWAL_PERIOD + 1) * NANOS_PER_SECOND;
        return (long) Math.min(nanos, MAX_CHECKPOINT_INTERVAL_NANOS);
    }

    /**
     * Returns a future that completes when no earlier checkpoint is in effect, or null if there is
     * none.
     *
     * @param clearer must propose to clear the checkpoint, and then call {@link #endClear}. It is
     *     called with this timer's lock, unless an earlier call is still in progress
     */
    synchronized @Nullable CompletableFuture<Void> beginClear(Consumer<LeaseTimer> clearer) {
        if (checkpointed && clearFuture == null) {
            clearFuture = new CompletableFuture<>();
            clearer.accept(this);
        }
        return clearFuture;
    }

    synchronized boolean isClearing() {
        return clearFuture != null;
    }

    /** Records the outcome of {@link #beginClear}. {@code failure} is null if it was applied. */
    void endClear(@Nullable Throwable failure) {
        CompletableFuture<Void> future;
        synchronized (this) {
            future = requireNonNull(clearFuture);
            clearFuture = null;
            checkpointed = failure != null;
        }
        if (failure == null) future.complete(null);
        else future.completeExceptionally(failure);
    }

    /**
     * Marks the lease as expired if its deadline has passed. Returns false if it was renewed in
     * time.
     */
    synchronized boolean expireIfDue(long now) {
        expired |= deadline - now <= 0;
        return expired;
    }

    /** Returns the remaining TTL in seconds, rounded down, or 0 if the deadline has passed. */
    synchronized long remainingSeconds(long now) {
        return Math.max(0, (deadline - now) / NANOS_PER_SECOND);
    }

    /** Marks the lease as revoked. */
    void markRevoked() {
        CompletableFuture<Void> pendingRevocation;
        synchronized (this) {
            revoked = true;
            pendingRevocation = revocationFuture;
        }
        if (pendingRevocation != null) {
            pendingRevocation.complete(null);
        }
    }

    synchronized boolean isRevoked() {
        return revoked;
    }

    /** Returns a future that completes on {@link #markRevoked()}. */
    synchronized CompletableFuture<Void> whenRevoked() {
        if (revoked) {
            return CompletableFuture.completedFuture(null);
        }
        if (revocationFuture == null) {
            revocationFuture = new CompletableFuture<>();
        }
        return revocationFuture;
    }
}
