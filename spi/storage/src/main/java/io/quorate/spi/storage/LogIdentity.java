package io.quorate.spi.storage;

/**
 * The cluster and member that a Raft log belongs to. Written once, when the log is created.
 *
 * @param clusterId the cluster ID, an unsigned 64-bit number
 * @param memberId the member ID, an unsigned 64-bit number
 */
public record LogIdentity(long clusterId, long memberId) {}
