package io.quorate.engine.node.codec;

import com.google.protobuf.ByteString;

/**
 * A {@link PeerMessage} with the fields that its receiver checks first. It is sent as etcd's {@code
 * raftpb.Message}, with these extensions:
 *
 * <pre>
 * extension         ADR  on the wire                  sent with               etcd
 * ----------------  ---  ---------------------------  ----------------------  -----------------
 * requestedVersion  24   field 1001                   appends, heartbeats (1) ignores the field
 * identity          41   field 1002                   every message           ignores the field
 * connectedVoters   12   field 1003                   heartbeats (1)          ignores the field
 * role              47   field 1004                   appends, heartbeats (1) ignores the field
 * timelineId        50   field 1005                   every message           ignores the field
 * neededVersion     24   field 1006                   appends, heartbeats (1) ignores the field
 * restricted        24   type + 64                    native entries or state drops the message
 * IdentityRefusal   41   MsgUnreachable, reject (2)                           drops the message
 * TimelineNotice    50   MsgUnreachable (2)                                   drops the message
 * PeerCall          12   MsgSnapStatus + 64 (2)                               drops the message
 *
 * (1) And their responses.
 * (2) Raft never sends this type to a peer. The body is in the context field.
 * </pre>
 *
 * <p>{@link io.quorate.engine.raft.protocol.MessageType} describes how Raft uses etcd's fields.
 *
 * @param identity the cluster identity that the sender knows, or no bytes
 * @param timelineId the timeline that the sender shares with the receiver, or {@link #NO_TIMELINE}
 */
public record Envelope(PeerMessage message, ByteString identity, long timelineId) {
    /** Denotes a sender that keeps no timeline. */
    public static final long NO_TIMELINE = 0;

    /** Returns an envelope without an identity and a timeline. */
    public static Envelope of(PeerMessage message) {
        return new Envelope(message, ByteString.EMPTY, NO_TIMELINE);
    }
}
