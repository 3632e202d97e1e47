package io.quorate.engine.node.raft;

import io.quorate.engine.raft.protocol.Message;
import io.quorate.spi.storage.ReadView;

/** The way to the other members. Called by the raft thread; never blocks and never throws. */
public interface PeerSender {
    /** For a cluster of one, where raft has nobody to write to. */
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

    /** The message leaves with the next {@link #flush}. */
    void send(Message message);

    /** Sends what there is for each member at once. */
    void flush();

    /** Tests whether the transport can deliver messages to a member now. */
    boolean isConnected(long memberId);

    /**
     * Sends a snapshot; an {@link RaftEvent.SnapshotSent} follows in any case.
     *
     * @param message of type SNAP
     * @param view the state that it stands for; the sender closes it
     */
    void sendSnapshot(Message message, ReadView view);
}
