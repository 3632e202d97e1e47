package io.quorate.engine.node.protocol;

import io.quorate.engine.node.codec.CommandCodec;
import io.quorate.engine.node.codec.RaftMessage;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.MessageType;
import io.quorate.engine.state.StateReader;
import io.quorate.engine.state.compat.ClusterProtocol;

import java.util.Optional;

/**
 * Keeps entries and snapshots away from etcd members, which would apply them by the wrong rules.
 * Thread-safe.
 *
 * <p>Any peer can be replaced by etcd while a message is in flight. The gate therefore marks each
 * message that etcd must not process as {@linkplain RaftMessage#restricted restricted}, regardless
 * of what the receiver was last known to run.
 *
 * <p>A message with an entry that changes the version is always restricted. By the log matching
 * property (Raft paper, section 5.3), etcd then accepts no later entry either.
 */
public final class ProtocolGate {
    private final StateReader state;
    private final ProtocolNegotiator negotiator;

    public ProtocolGate(StateReader state, ProtocolNegotiator negotiator) {
        this.state = state;
        this.negotiator = negotiator;
    }

    /**
     * Wraps an outgoing message other than a snapshot.
     *
     * @return empty if the receiver needs a snapshot instead, which Raft is about to find out
     */
    public Optional<RaftMessage> wrap(Message message) {
        if (message.type() == MessageType.APP && message.index() < state.protocol().sinceIndex()) {
            return Optional.empty();
        }
        // The entries decide, not the applied version. A leader that has not applied a return to
        // version 0 yet may need the acknowledgments of etcd members to learn that it is committed.
        boolean restricted = hasNativeEntry(message);
        return Optional.of(
                carriesVersion(message)
                        ? new RaftMessage(message, restricted, negotiator.requestedVersion())
                                .withNeededVersion(negotiator.neededVersion())
                        : RaftMessage.of(message, restricted));
    }

    /** Wraps the message of a snapshot whose state is at the given protocol version. */
    public RaftMessage wrapSnapshot(Message message, int version) {
        return RaftMessage.of(message, version != ClusterProtocol.ETCD);
    }

    /**
     * Returns whether a leader may be replaced before the election timeout. etcd renews leases
     * without a confirmation by a quorum, so it relies on that time (ADR 36).
     */
    public boolean toleratesEarlyElection(long leaderId) {
        return !negotiator.isEtcdPeer(leaderId);
    }

    /** Returns whether the receiver is known to discard a message. */
    public boolean isUndeliverable(RaftMessage raft) {
        return raft.restricted() && negotiator.isEtcdPeer(raft.to());
    }

    /** Records the version that the sender requests, and returns whether to process its message. */
    public boolean accept(long from, RaftMessage raft) {
        Message message = raft.message();
        if (carriesVersion(message)) {
            negotiator.onPeerRequest(from, raft.requestedVersion(), raft.neededVersion());
        }
        // A quorum that includes etcd members could not commit a native entry.
        return message.type() != MessageType.PROP
                || !state.protocol().isEtcdCompatible()
                || !hasNativeEntry(message)
                || !negotiator.hasEtcdPeer();
    }

    /** Returns whether a message has an entry that etcd must not apply. */
    private static boolean hasNativeEntry(Message message) {
        if (message.type() != MessageType.APP && message.type() != MessageType.PROP) return false;
        for (Entry entry : message.entries()) {
            if (entry.type() == EntryType.NORMAL
                    && CommandCodec.requiredProtocol(entry.data()) != ClusterProtocol.ETCD) {
                return true;
            }
        }
        return false;
    }

    /** Excludes the types that etcd forwards, because it may retain their unknown fields. */
    private static boolean carriesVersion(Message message) {
        return switch (message.type()) {
            case APP, APP_RESP, HEARTBEAT, HEARTBEAT_RESP -> true;
            default -> false;
        };
    }
}
