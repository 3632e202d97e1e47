package io.quorate.engine.state.lease;

import io.quorate.engine.state.command.Command;

/**
 * The replicated state of a lease. It has no expiry time: only the leader measures time, and it
 * proposes a {@link Command.LeaseRevoke} when the lease expires.
 *
 * @param id any number except 0
 * @param ttl the granted TTL in seconds
 * @param remainingTtl the seconds that remained at the last checkpoint, or 0 if there was none or
 *     the lease has been renewed since
 * @param renewable false if the state has gone back in time since the lease was granted, which its
 *     holder must notice (ADR 57)
 */
public record Lease(long id, long ttl, long remainingTtl, boolean renewable) {
    /** The largest TTL that can be granted, as in etcd. */
    public static final long MAX_TTL_SECONDS = 9_000_000_000L;

    /** Creates a renewable lease. */
    public Lease(long id, long ttl, long remainingTtl) {
        this(id, ttl, remainingTtl, true);
    }

    /** Returns a copy from which a new leader counts down the granted TTL. */
    Lease withoutCheckpoint() {
        return new Lease(id, ttl, 0, renewable);
    }

    /**
     * Returns the TTL in seconds from which a new leader starts counting down: the checkpointed
     * remaining TTL if there is one, and otherwise the granted TTL.
     */
    public long effectiveTtl() {
        return remainingTtl > 0 ? remainingTtl : ttl;
    }
}
