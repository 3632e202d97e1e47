package io.quorate.engine.node.peer;

/**
 * The time to live of a lease, as tracked by the leader.
 *
 * @param id the lease ID
 * @param grantedTtl the granted TTL in seconds
 * @param remainingTtl the remaining TTL in seconds, rounded down; 0 if the lease has expired and
 *     awaits revocation
 */
public record LeaseTimeToLive(long id, long grantedTtl, long remainingTtl) {}
