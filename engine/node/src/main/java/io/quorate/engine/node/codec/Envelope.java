package io.quorate.engine.node.codec;

import com.google.protobuf.ByteString;

import io.quorate.engine.raft.protocol.Message;

/**
 * A Raft message with Quorate's extensions to etcd's wire format (ADR 24).
 *
 * @param restricted whether the message is encoded with a type that etcd discards
 * @param requestedVersion the cluster protocol version that the sender requests, or {@link
 *     #NO_VERSION}
 * @param identity the cluster identity that the sender knows (ADR 41), or no bytes
 * @param connectedVoters the IDs of the voters that the sender is connected to, as big-endian
 *     64-bit integers, or no bytes
 * @param role the role of the sender
 * @param timelineId the timeline that the sender shares with the receiver (ADR 50), or {@link
 *     #NO_TIMELINE}
 */
public record Envelope(
        Message message,
        boolean restricted,
        int requestedVersion,
        ByteString identity,
        ByteString connectedVoters,
        MemberRole role,
        long timelineId) {
    /** Denotes a sender that keeps no timeline. */
    public static final long NO_TIMELINE = 0;

    /** Denotes an absent version field. */
    public static final int NO_VERSION = -1;

    /** Creates an envelope without an identity and connected voters. */
    public Envelope(Message message, boolean restricted, int requestedVersion) {
        this(
                message,
                restricted,
                requestedVersion,
                ByteString.EMPTY,
                ByteString.EMPTY,
                MemberRole.DEFAULT,
                NO_TIMELINE);
    }

    /** Returns an envelope without a requested version. */
    public static Envelope of(Message message, boolean restricted) {
        return new Envelope(message, restricted, NO_VERSION);
    }

    /** Returns a copy with another {@link #identity}. */
    public Envelope withIdentity(ByteString newIdentity) {
        return new Envelope(
                message,
                restricted,
                requestedVersion,
                newIdentity,
                connectedVoters,
                role,
                timelineId);
    }

    /** Returns a copy with other {@link #connectedVoters}. */
    public Envelope withConnectedVoters(ByteString voters) {
        return new Envelope(
                message, restricted, requestedVersion, identity, voters, role, timelineId);
    }

    /** Returns a copy with another {@link #role}. */
    public Envelope withRole(MemberRole newRole) {
        return new Envelope(
                message,
                restricted,
                requestedVersion,
                identity,
                connectedVoters,
                newRole,
                timelineId);
    }

    /** Returns a copy with another {@link #timelineId}. */
    public Envelope withTimelineId(long id) {
        return new Envelope(
                message, restricted, requestedVersion, identity, connectedVoters, role, id);
    }
}
