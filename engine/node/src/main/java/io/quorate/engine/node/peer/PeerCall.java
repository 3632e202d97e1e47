package io.quorate.engine.node.peer;

import io.quorate.engine.node.codec.Envelope;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.MessageType;

import java.nio.ByteBuffer;
import java.util.List;

/**
 * A request or response of {@link TransportPeerClient}. It is sent as the context of a Raft message
 * that etcd and earlier builds discard: one byte for the kind, and then the ID and the values as
 * big-endian 64-bit integers.
 *
 * @param id chosen by the sender of a request, and echoed by the response
 * @param values at most {@link PeerClient#MAX_BATCH_SIZE}; see {@link Kind}
 */
record PeerCall(Kind kind, long id, long[] values) {
    /** Raft never sends this type to a peer. */
    static final MessageType MESSAGE_TYPE = MessageType.SNAP_STATUS;

    private static final int HEADER_BYTES = 1 + Long.BYTES;
    private static final List<Kind> KINDS = List.of(Kind.values());

    /** The ordinal is the value on the wire. */
    enum Kind {
        /** Has the result of a request. */
        RESULT,
        /** Has no values. The receiver of the request cannot serve it now. */
        UNAVAILABLE,
        /** Has lease IDs. The result is that of {@link PeerClient#renewAll}. */
        RENEW,
        /** Has a lease ID. The result is the granted and the remaining TTL, or nothing. */
        TIME_TO_LIVE,
        /** Has a member ID. The result is the code of a rejection, or nothing. */
        CHECK_PROMOTION
    }

    Envelope encode(long from, long to) {
        ByteBuffer out = ByteBuffer.allocate(HEADER_BYTES + values.length * Long.BYTES);
        out.put((byte) KINDS.indexOf(kind)).putLong(id);
        for (long value : values) out.putLong(value);
        byte[] context = out.array();
        var message =
                new Message(
                        MESSAGE_TYPE,
                        to,
                        from,
                        0,
                        0,
                        0,
                        List.of(),
                        0,
                        0,
                        null,
                        false,
                        0,
                        context,
                        List.of());
        return Envelope.of(message, /* restricted= */ true);
    }

    /**
     * Decodes the context of a message.
     *
     * @throws IllegalArgumentException if it is malformed
     */
    static PeerCall decode(byte[] context) {
        int valueBytes = context.length - HEADER_BYTES;
        require(valueBytes >= 0 && valueBytes % Long.BYTES == 0);
        require(valueBytes <= PeerClient.MAX_BATCH_SIZE * Long.BYTES);
        require(context[0] >= 0 && context[0] < KINDS.size());
        ByteBuffer in = ByteBuffer.wrap(context);
        Kind kind = KINDS.get(in.get());
        require(valueBytes > 0 || kind == Kind.RESULT || kind == Kind.UNAVAILABLE);
        long id = in.getLong();
        long[] values = new long[valueBytes / Long.BYTES];
        in.asLongBuffer().get(values);
        return new PeerCall(kind, id, values);
    }

    static void require(boolean valid) {
        if (!valid) throw new IllegalArgumentException("malformed peer request or response");
    }
}
