package io.quorate.engine.node.codec;

import java.nio.ByteBuffer;
import java.util.List;

/**
 * A request or response of {@code TransportPeerClient}. Its body has one byte for the kind, and
 * then the ID and the values as big-endian 64-bit integers.
 *
 * @param id chosen by the sender of a request, and echoed by the response
 * @param values at most {@link #MAX_VALUES}; see {@link Kind}
 */
public record PeerCall(long to, long from, Kind kind, long id, long[] values)
        implements PeerMessage {
    /** The most values in a call, which then has 32 KiB. */
    public static final int MAX_VALUES = 4096;

    private static final int HEADER_BYTES = 1 + Long.BYTES;
    private static final List<Kind> KINDS = List.of(Kind.values());

    /** The ordinal is the value on the wire. */
    public enum Kind {
        /** Has the result of a request. */
        RESULT,
        /** Has no values. The receiver of the request cannot serve it now. */
        UNAVAILABLE,
        /** Has lease IDs. The result is that of {@code PeerClient.renewAll}. */
        RENEW,
        /** Has a lease ID. The result is the granted and the remaining TTL, or nothing. */
        TIME_TO_LIVE,
        /** Has a member ID. The result is the code of a rejection, or nothing. */
        CHECK_PROMOTION
    }

    byte[] encode() {
        ByteBuffer out = ByteBuffer.allocate(HEADER_BYTES + values.length * Long.BYTES);
        out.put((byte) KINDS.indexOf(kind)).putLong(id);
        for (long value : values) out.putLong(value);
        return out.array();
    }

    /**
     * Decodes the body of a call.
     *
     * @throws IllegalArgumentException if it is malformed
     */
    static PeerCall decode(long to, long from, byte[] body) {
        int valueBytes = body.length - HEADER_BYTES;
        require(valueBytes >= 0 && valueBytes % Long.BYTES == 0);
        require(valueBytes <= MAX_VALUES * Long.BYTES);
        require(body[0] >= 0 && body[0] < KINDS.size());
        ByteBuffer in = ByteBuffer.wrap(body);
        Kind kind = KINDS.get(in.get());
        require(valueBytes > 0 || kind == Kind.RESULT || kind == Kind.UNAVAILABLE);
        long id = in.getLong();
        long[] values = new long[valueBytes / Long.BYTES];
        in.asLongBuffer().get(values);
        return new PeerCall(to, from, kind, id, values);
    }

    /** Throws an {@link IllegalArgumentException} for a call that is not valid. */
    public static void require(boolean valid) {
        if (!valid) throw new IllegalArgumentException("malformed peer request or response");
    }
}
