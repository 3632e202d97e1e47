package io.quorate.engine.raft;

/**
 * An initial member of a new group.
 *
 * @param id the member ID
 * @param context opaque data for the configuration change that adds the member
 */
public record BootstrapPeer(long id, byte[] context) {}
