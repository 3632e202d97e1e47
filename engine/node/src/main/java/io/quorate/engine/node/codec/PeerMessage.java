package io.quorate.engine.node.codec;

/**
 * A message from one member to another. {@link Envelope} lists the encodings. Implementations are
 * thread-safe; their arrays must not be modified.
 */
public sealed interface PeerMessage permits RaftMessage, IdentityRefusal, TimelineNotice, PeerCall {
    /** Returns the member ID of the receiver. */
    long to();
}
