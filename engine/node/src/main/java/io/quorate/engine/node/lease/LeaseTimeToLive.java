package io.quorate.engine.node.lease;

/**
 * How long a lease lives, as its leader counts.
 *
 * @param grantedTtl seconds granted
 * @param remainingTtl whole seconds left, 0 when it is over and about to be revoked (SE-82)
 */
public record LeaseTimeToLive(long id, long grantedTtl, long remainingTtl) {}
