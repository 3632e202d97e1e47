package io.quorate.engine.node.lease;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Tracks the expiry of one lease on the leader.
 *
 * <pre>
 * running  --renew-->  running  --expire, after the deadline-->  expired  --markRevoked-->  revoked
 * </pre>
 *
 * Renewal and expiry are mutually exclusive: an expired lease is never renewed, and a lease that
 * was renewed in time is not revoked for its old deadline. Thread-safe.
 */
final class LeaseTimer {
    private static final long NANOS_PER_SECOND = TimeUnit.SECONDS.toNanos(1);

    private final long id;
    private final long ttl;
    private long deadline;
    private boolean expired;
    private boolean revoked;
    private @Nullable CompletableFuture<Void> revocationFuture;

    /**
     * Creates a running timer.
     *
     * @param ttl the TTL in seconds that a renewal restores
     * @param deadline the expiry time, in nanoseconds of the monotonic clock
     */
    LeaseTimer(long id, long ttl, long deadline) {
        this.id = id;
        this.ttl = ttl;
        this.deadline = deadline;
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
        deadline = now + ttl * NANOS_PER_SECOND;
        return true;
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
