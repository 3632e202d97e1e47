package io.quorate.engine.raft;

/**
 * The result of a ReadIndex request. Once {@code index} is applied, a local read is linearizable
 * (Raft dissertation §6.4).
 *
 * @param index the commit index to wait for
 * @param context the context of the request
 */
public record ReadState(long index, byte[] context) {}
