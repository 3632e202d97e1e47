package io.quorate.engine.node.protocol;

import io.quorate.engine.node.codec.CommandCodec;
import io.quorate.engine.node.codec.Envelope;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.MessageType;
import io.quorate.engine.state.StateMachine;
import io.quorate.engine.state.compat.ClusterProtocol;

import java.util.Optional;
import java.util.function.LongPredicate;

/**
 * Keeps entries and snapshots away from members that would apply them by the wrong rules.
 * Thread-safe.
 *
 * <p>A <em>legacy</em> peer does not follow the cluster protocol version. Its rules depend on its
 * transport: version 0 with etcd's peer protocol, and version 1 otherwise. Any peer can be replaced
 * by a legacy one while a message is in flight. The gate therefore marks each message that a legacy
 * peer must not process as {@linkplain Envelope#restricted restricted}, regardless of the
 * receiver's last known version.
 *
 * <p>A message with an entry that changes the version is always restricted. By the log matching
 * property (Raft paper, section 5.3), a legacy peer then accepts no later entry either.
 */
public final class ProtocolGate {
    private final StateMachine state;
    private final ProtocolNegotiator negotiator;
    private final LongPredicate usesEtcdProtocol;

    /**
     * Creates a gate.
     *
     * @param usesEtcdProtocol tests whether a member is reached through etcd's peer protocol
     */
    public ProtocolGate(
            StateMachine state, ProtocolNegotiator negotiator, LongPredicate usesEtcdProtocol) {
        this.state = state;
        this.negotiator = negotiator;
        this.usesEtcdProtocol = usesEtcdProtocol;
    }

    /**
     * Wraps an outgoing message other than a snapshot.
     *
     * @return empty if the receiver needs a snapshot instead, which Raft is about to find out
     */
    public Optional<Envelope> wrap(Message message) {
        ClusterProtocol protocol = state.protocol();
        if (message.type() == MessageType.APP && message.index() < protocol.sinceIndex()) {
            return Optional.empty();
        }
        boolean restricted = hasEntries(message) && isRestricted(message, protocol.version());
        return Optional.of(
                carriesVersions(message)
                        ? new Envelope(
                                message,
                                restricted,
                                protocol.version(),
                                negotiator.requestedVersion())
                        : Envelope.of(message, restricted));
    }

    /** Wraps the message of a snapshot whose state is at the given protocol version. */
    public Envelope wrapSnapshot(Message message, int version) {
        return Envelope.of(message, version != legacyVersion(message.to()));
    }

    private boolean isRestricted(Message message, int version) {
        int legacyVersion = legacyVersion(message.to());
        // From version 2 on, the entries decide for etcd. A leader that has not applied a return to
        // version 0 yet may need the acknowledgments of etcd members to learn that it is committed.
        return (version == ClusterProtocol.LEGACY) != (legacyVersion == ClusterProtocol.LEGACY)
                || requiredProtocol(message) > legacyVersion;
    }

    /**
     * Returns whether a leader may be replaced before the election timeout. etcd and earlier builds
     * renew leases without a confirmation by a quorum, so they rely on that time (ADR 36).
     */
    public boolean toleratesEarlyElection(long leaderId) {
        return !negotiator.predatesVersion3(leaderId);
    }

    /** Returns whether the receiver is known to discard a message. */
    public boolean isUndeliverable(Envelope envelope) {
        return envelope.restricted() && negotiator.isLegacyPeer(envelope.message().to());
    }

    /** Records the version that the sender requests, and returns whether to process its message. */
    public boolean accept(long from, Envelope envelope) {
        Message message = envelope.message();
        if (carriesVersions(message)) negotiator.onPeerRequest(from, envelope.requestedVersion());
        int version = state.protocol().version();
        if (!hasEntries(message) || version >= ClusterProtocol.NEGOTIATED) return true;
        if (negotiator.isLegacyPeer(from)) return legacyVersion(from) == version;
        if (version == ClusterProtocol.LEGACY) return true;
        if (message.type() == MessageType.PROP) {
            // A quorum that includes etcd members could not commit the entry.
            return requiredProtocol(message) == ClusterProtocol.ETCD || !negotiator.hasLegacyPeer();
        }
        // A new member starts at version 0, but the log of the sender has started at version 1.
        return envelope.version() != ClusterProtocol.LEGACY || state.clusterVersion().isPresent();
    }

    /** Returns the version by which a member applies entries if it is a legacy peer. */
    private int legacyVersion(long memberId) {
        return usesEtcdProtocol.test(memberId) ? ClusterProtocol.ETCD : ClusterProtocol.LEGACY;
    }

    private static int requiredProtocol(Message message) {
        int version = ClusterProtocol.ETCD;
        for (Entry entry : message.entries()) {
            if (entry.type() == EntryType.NORMAL) {
                version = Math.max(version, CommandCodec.requiredProtocol(entry.data()));
            }
        }
        return version;
    }

    private static boolean hasEntries(Message message) {
        return message.type() == MessageType.APP || message.type() == MessageType.PROP;
    }

    /** Excludes the types that etcd forwards, because it may retain their unknown fields. */
    private static boolean carriesVersions(Message message) {
        return switch (message.type()) {
            case APP, APP_RESP, HEARTBEAT, HEARTBEAT_RESP -> true;
            default -> false;
        };
    }
}
