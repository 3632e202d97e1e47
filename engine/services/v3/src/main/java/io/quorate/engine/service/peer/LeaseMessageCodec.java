package io.quorate.engine.service.peer;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;

import io.quorate.api.proto.LeaseKeepAliveRequest;
import io.quorate.api.proto.LeaseKeepAliveResponse;
import io.quorate.api.proto.LeaseTimeToLiveRequest;
import io.quorate.api.proto.LeaseTimeToLiveResponse;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.api.proto.lease.LeaseInternalRequest;
import io.quorate.api.proto.lease.LeaseInternalResponse;
import io.quorate.engine.node.peer.LeaseTimeToLive;
import io.quorate.engine.state.model.EtcdError;

import java.io.IOException;
import java.util.List;

/**
 * Encodes the lease requests that followers forward to the leader, and their responses, in etcd's
 * wire format.
 */
final class LeaseMessageCodec {
    /** Only etcd members ask the leader for the keys of a lease; others list their own. */
    private static final long MAX_KEYS_HEAP_BYTES = 8 << 20;

    private static final long KEY_OVERHEAD_BYTES = 48;

    /** A request for one lease has 20 bytes. The limit bounds the parsed form of unknown fields. */
    private static final int MAX_REQUEST_BYTES = 1 << 10;

    private LeaseMessageCodec() {}

    private static byte[] requireSmall(byte[] request) {
        if (request.length > MAX_REQUEST_BYTES) {
            throw new IllegalArgumentException("request body too large");
        }
        return request;
    }

    static byte[] encodeRenewRequest(long id) {
        return LeaseKeepAliveRequest.newBuilder().setID(id).build().toByteArray();
    }

    /**
     * Returns the lease ID in a renewal request.
     *
     * @throws IllegalArgumentException if the request is malformed
     */
    static long decodeRenewRequest(byte[] request) {
        try {
            return LeaseKeepAliveRequest.parseFrom(requireSmall(request)).getID();
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("error unmarshalling request", e);
        }
    }

    static byte[] encodeRenewResponse(long id, long ttl) {
        return LeaseKeepAliveResponse.newBuilder().setID(id).setTTL(ttl).build().toByteArray();
    }

    /** Returns the TTL in a renewal response, in seconds. */
    static long decodeRenewResponse(byte[] response) throws IOException {
        return LeaseKeepAliveResponse.parseFrom(response).getTTL();
    }

    static byte[] encodeTimeToLiveRequest(long id) {
        return LeaseInternalRequest.newBuilder()
                .setLeaseTimeToLiveRequest(LeaseTimeToLiveRequest.newBuilder().setID(id))
                .build()
                .toByteArray();
    }

    /**
     * A decoded time-to-live request.
     *
     * @param includeKeys whether to return the attached keys
     */
    record TimeToLiveRequest(long id, boolean includeKeys) {}

    /**
     * Decodes a time-to-live request.
     *
     * @throws IllegalArgumentException if the request is malformed
     */
    static TimeToLiveRequest decodeTimeToLiveRequest(byte[] request) {
        try {
            var parsed =
                    LeaseInternalRequest.parseFrom(requireSmall(request))
                            .getLeaseTimeToLiveRequest();
            return new TimeToLiveRequest(parsed.getID(), parsed.getKeys());
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("error unmarshalling request", e);
        }
    }

    /** Encodes one response at a time, because its keys can take megabytes. */
    static synchronized byte[] encodeTimeToLiveResponse(
            LeaseTimeToLive timeToLive, List<byte[]> keys) {
        LeaseTimeToLiveResponse.Builder response =
                LeaseTimeToLiveResponse.newBuilder()
                        .setHeader(ResponseHeader.getDefaultInstance())
                        .setID(timeToLive.id())
                        .setTTL(timeToLive.remainingTtl())
                        .setGrantedTTL(timeToLive.grantedTtl());
        long heapBytes = 0;
        for (byte[] key : keys) {
            heapBytes += KEY_OVERHEAD_BYTES + key.length;
            if (heapBytes > MAX_KEYS_HEAP_BYTES) throw EtcdError.OVERLOADED.exception();
            response.addKeys(UnsafeByteOperations.unsafeWrap(key));
        }
        return LeaseInternalResponse.newBuilder()
                .setLeaseTimeToLiveResponse(response)
                .build()
                .toByteArray();
    }

    static LeaseTimeToLive decodeTimeToLiveResponse(byte[] response) throws IOException {
        var timeToLive = LeaseInternalResponse.parseFrom(response).getLeaseTimeToLiveResponse();
        return new LeaseTimeToLive(
                timeToLive.getID(), timeToLive.getGrantedTTL(), timeToLive.getTTL());
    }
}
