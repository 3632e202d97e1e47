package io.quorate.engine.node.raft;

import io.quorate.engine.raft.protocol.Message;
import io.quorate.spi.storage.ReadView;

/**
 * Sends Raft messages to peers. Called on the Raft thread; implementations must not block or throw.
 */
public interface PeerSender {
    /** The sender of a standalone member, which has no peers. */
    PeerSender NONE =
            new PeerSender() {
                @Override
                public void send(Message message) {
                    throw new AssertionError("a single member has no peer for " + message.type());
                }

                @Override
                public void flush() {}

                @Override
                public boolean isConnected(long memberId) {
                    return false;
                }

                @Override
                public void sendSnapshot(Message message, ReadView view) {
                    throw new AssertionError("a single member has no peer for a snapshot");
                }
            };

    /** Buffers a message until the next {@link #flush}. */
    void send(Message message);

    /** Sends the buffered messages, as one batch per peer. */
    void flush();

    /** Tests whether the transport can deliver messages to a member now. */
    boolean isConnected(long memberId);

    /** Tests whether this member must delay its first campaign until peers can have connected. */
    default boolean awaitsFormerPeers() {
        return false;
    }

    /**
     * Sends a snapshot. A {@link RaftEvent.SnapshotSent} is posted on success and on failure.
     *
     * @param message a SNAP message
     * @param view the view of the state store to send; the sender closes it
     */
    void sendSnapshot(Message message, ReadView view);
}
