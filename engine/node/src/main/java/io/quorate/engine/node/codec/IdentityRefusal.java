package io.quorate.engine.node.codec;

/**
 * Tells a member that its message was dropped, because the two disagree about a data directory (ADR
 * 41).
 *
 * @param directoryId the random part of the ID of the directory that the dropped message came from
 */
public record IdentityRefusal(long to, long from, long directoryId) implements PeerMessage {}
