package io.quorate.engine.node.codec;

import com.google.protobuf.ByteString;

import io.quorate.engine.raft.protocol.Message;

/**
 * A message for the receiver's Raft node, with the extensions that only such messages have.
 *
 * @param restricted whether the message is encoded with a type that etcd discards
 * @param requestedVersion the cluster protocol version that the sender requests, or {@link
 *     #NO_VERSION}
 * @param neededVersion the version for which a request on the sender waits, or {@link #NO_VERSION}
 * @param connectedVoters the IDs of the voters that the sender is connected to, as big-endian
 *     64-bit integers, or no bytes
 * @param role the role of the sender
 */
public record RaftMessage(
        Message message,
        boolean restricted,
        int requestedVersion,
        int neededVersion,
        ByteString connectedVoters,
        MemberRole role)
        implements PeerMessage {
    /** Denotes an absent version field. */
    public static final int NO_VERSION = -1;

    /** Creates a message without a needed version, connected voters and a role. */
    public RaftMessage(Message message, boolean restricted, int requestedVersion) {
        this(
                message,
                restricted,
                requestedVersion,
                NO_VERSION,
                ByteString.EMPTY,
                MemberRole.DEFAULT);
    }

    /** Returns a message without a requested version. */
    public static RaftMessage of(Message message, boolean restricted) {
        return new RaftMessage(message, restricted, NO_VERSION);
    }

    @Override
    public long to() {
        return message.to();
    }

    /** Returns a copy with another {@link #neededVersion}. */
    public RaftMessage withNeededVersion(int version) {
        return version == neededVersion
                ? this
                : new RaftMessage(
                        message, restricted, requestedVersion, version, connectedVoters, role);
    }

    /** Returns a copy with other {@link #connectedVoters}. */
    public RaftMessage withConnectedVoters(ByteString voters) {
        return new RaftMessage(message, restricted, requestedVersion, neededVersion, voters, role);
    }

    /** Returns a copy with another {@link #role}. */
    public RaftMessage withRole(MemberRole newRole) {
        return new RaftMessage(
                message, restricted, requestedVersion, neededVersion, connectedVoters, newRole);
    }
}
