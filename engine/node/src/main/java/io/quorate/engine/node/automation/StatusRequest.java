package io.quorate.engine.node.automation;

/**
 * A request for the {@link PeerStatus} of another process.
 *
 * @param askerId the ID of the asker's running member, that under which it would join, or that of
 *     its data; else 0
 * @param askerRestarted whether that member has started and takes no part in Raft yet, so that it
 *     derives its election floor from the response
 */
public record StatusRequest(long askerId, boolean askerRestarted) {}
