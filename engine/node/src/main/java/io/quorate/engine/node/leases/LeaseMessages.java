package io.quorate.engine.node.leases;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;

import io.quorate.api.proto.LeaseKeepAliveRequest;
import io.quorate.api.proto.LeaseKeepAliveResponse;
import io.quorate.api.proto.LeaseTimeToLiveRequest;
import io.quorate.api.proto.LeaseTimeToLiveResponse;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.api.proto.lease.LeaseInternalRequest;
import io.quorate.api.proto.lease.LeaseInternalResponse;
import io.quorate.engine.node.LeaseTime;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/** What members ask the leader about leases, in the messages that etcd's members use (LE-09). */
final class LeaseMessages {
    /** Leases in one batch, at most; the request is then 32 KiB. */
    static final int BATCH_MAX = 4096;

    private LeaseMessages() {}

    /**
     * Encodes a body of {@code POST /leases/batch}, which etcd does not have: 64-bit big-endian
     * integers. A request has lease IDs. Its response has, in the same order, the TTL in seconds, 0
     * for an unknown lease, or a negative number if the renewal should be retried.
     */
    static byte[] batch(long[] values) {
        ByteBuffer bytes = ByteBuffer.allocate(values.length * Long.BYTES);
        bytes.asLongBuffer().put(values);
        return bytes.array();
    }

    /**
     * Decodes the lease IDs of a batch request.
     *
     * @throws IllegalArgumentException if it is malformed or too large
     */
    static long[] batchIds(byte[] request) {
        if (request.length % Long.BYTES != 0 || request.length > BATCH_MAX * Long.BYTES) {
            throw new IllegalArgumentException("error unmarshalling request");
        }
        return longs(request);
    }

    /** Decodes the response to a batch request with {@code count} leases. */
    static long[] batchTtls(byte[] response, int count) throws IOException {
        if (response.length != count * Long.BYTES) {
            throw new IOException(response.length + " bytes of response to " + count + " renewals");
        }
        return longs(response);
    }

    private static long[] longs(byte[] bytes) {
        long[] values = new long[bytes.length / Long.BYTES];
        ByteBuffer.wrap(bytes).asLongBuffer().get(values);
        return values;
    }

    static byte[] renewal(long id) {
        return LeaseKeepAliveRequest.newBuilder().setID(id).build().toByteArray();
    }

    /**
     * The lease of a request for its renewal.
     *
     * @throws IllegalArgumentException for other bytes
     */
    static long renewed(byte[] request) {
        try {
            return LeaseKeepAliveRequest.parseFrom(request).getID();
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("error unmarshalling request", e);
        }
    }

    static byte[] renewalAnswer(long id, long ttl) {
        return LeaseKeepAliveResponse.newBuilder().setID(id).setTTL(ttl).build().toByteArray();
    }

    /** The seconds that a renewed lease lives on. */
    static long ttl(byte[] answer) throws IOException {
        return LeaseKeepAliveResponse.parseFrom(answer).getTTL();
    }

    static byte[] question(long id) {
        return LeaseInternalRequest.newBuilder()
                .setLeaseTimeToLiveRequest(LeaseTimeToLiveRequest.newBuilder().setID(id))
                .build()
                .toByteArray();
    }

    /**
     * What a member wants to know of a lease.
     *
     * @param keys whether its keys too
     */
    record Question(long id, boolean keys) {}

    /**
     * @throws IllegalArgumentException for other bytes
     */
    static Question asked(byte[] request) {
        try {
            var asked = LeaseInternalRequest.parseFrom(request).getLeaseTimeToLiveRequest();
            return new Question(asked.getID(), asked.getKeys());
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("error unmarshalling request", e);
        }
    }

    static byte[] answer(LeaseTime time, List<byte[]> keys) {
        LeaseTimeToLiveResponse.Builder answer =
                LeaseTimeToLiveResponse.newBuilder()
                        .setHeader(ResponseHeader.getDefaultInstance())
                        .setID(time.id())
                        .setTTL(time.left())
                        .setGrantedTTL(time.granted());
        keys.forEach(key -> answer.addKeys(UnsafeByteOperations.unsafeWrap(key)));
        return LeaseInternalResponse.newBuilder()
                .setLeaseTimeToLiveResponse(answer)
                .build()
                .toByteArray();
    }

    static LeaseTime time(byte[] answer) throws IOException {
        var time = LeaseInternalResponse.parseFrom(answer).getLeaseTimeToLiveResponse();
        return new LeaseTime(time.getID(), time.getGrantedTTL(), time.getTTL());
    }
}
