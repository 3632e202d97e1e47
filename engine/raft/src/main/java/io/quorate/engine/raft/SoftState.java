package io.quorate.engine.raft;

/**
 * Volatile state that is not persisted.
 *
 * @param leader the ID of the leader, or 0 if none is known
 * @param role the role of this member
 */
public record SoftState(long leader, RaftRole role) {}
