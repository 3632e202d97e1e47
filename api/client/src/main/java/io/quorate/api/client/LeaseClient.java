package io.quorate.api.client;

import io.grpc.Status;
import io.quorate.api.proto.LeaseGrantRequest;
import io.quorate.api.proto.LeaseGrantResponse;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.LeaseKeepAliveRequest;
import io.quorate.api.proto.LeaseKeepAliveResponse;
import io.quorate.api.proto.LeaseLeasesRequest;
import io.quorate.api.proto.LeaseLeasesResponse;
import io.quorate.api.proto.LeaseRevokeRequest;
import io.quorate.api.proto.LeaseRevokeResponse;
import io.quorate.api.proto.LeaseTimeToLiveRequest;
import io.quorate.api.proto.LeaseTimeToLiveResponse;

import java.util.function.Consumer;

/**
 * Client for the Lease service. Thread-safe. See {@link Client} for blocking and error handling.
 */
public final class LeaseClient {
    private final Client client;
    private final LeaseRenewer renewer;

    LeaseClient(Client client, LeaseRenewer renewer) {
        this.client = client;
        this.renewer = renewer;
    }

    /** Grants a lease with a server-assigned ID. The server may raise the TTL to its minimum. */
    public LeaseGrantResponse grant(long ttlSeconds) {
        return grant(ttlSeconds, 0);
    }

    /**
     * Grants a lease with the given ID. The server may raise the TTL to its minimum.
     *
     * @param id the lease ID; 0 lets the server assign one
     */
    public LeaseGrantResponse grant(long ttlSeconds, long id) {
        return client.call(
                LeaseGrpc.getLeaseGrantMethod(),
                LeaseGrantRequest.newBuilder().setTTL(ttlSeconds).setID(id).build(),
                RetryPolicy.IDEMPOTENT);
    }

    /** Revokes a lease and deletes the keys attached to it. */
    public LeaseRevokeResponse revoke(long id) {
        return client.call(
                LeaseGrpc.getLeaseRevokeMethod(),
                LeaseRevokeRequest.newBuilder().setID(id).build(),
                RetryPolicy.IDEMPOTENT);
    }

    /**
     * Returns the remaining TTL of a lease in seconds, which is -1 if the lease does not exist.
     *
     * @param includeKeys whether to list the keys attached to the lease
     */
    public LeaseTimeToLiveResponse timeToLive(long id, boolean includeKeys) {
        return client.call(
                LeaseGrpc.getLeaseTimeToLiveMethod(),
                LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(includeKeys).build(),
                RetryPolicy.IDEMPOTENT);
    }

    /** Lists the IDs of all leases. */
    public LeaseLeasesResponse list() {
        return client.call(
                LeaseGrpc.getLeaseLeasesMethod(),
                LeaseLeasesRequest.getDefaultInstance(),
                RetryPolicy.IDEMPOTENT);
    }

    /**
     * Renews a lease once.
     *
     * @throws io.grpc.StatusRuntimeException NOT_FOUND if the lease has expired or was revoked
     */
    public LeaseKeepAliveResponse keepAliveOnce(long id) {
        try (var stream =
                client.open(LeaseGrpc.getLeaseKeepAliveMethod(), client.config().callTimeout())) {
            stream.send(LeaseKeepAliveRequest.newBuilder().setID(id).build());
            LeaseKeepAliveResponse response =
                    stream.next()
                            .orElseThrow(() ->
                                    Status.UNAVAILABLE
                                            .withDescription(
                                                    "the keep-alive stream ended without a"
                                                            + " response")
                                            .asRuntimeException());
            if (response.getTTL() <= 0) {
                throw LeaseRenewer.leaseNotFoundStatus().asRuntimeException();
            }
            return response;
        }
    }

    /**
     * Renews a lease in the background, every third of its TTL, until the returned handle is closed
     * or the lease is lost.
     */
    public LeaseKeepAlive keepAlive(long id) {
        return keepAlive(id, response -> {});
    }

    /**
     * Like {@link #keepAlive(long)}, with a callback. All leases of a client share one stream,
     * which is reopened after a failure.
     *
     * @param onRenewal called after each successful renewal; must not block
     */
    public LeaseKeepAlive keepAlive(long id, Consumer<LeaseKeepAliveResponse> onRenewal) {
        return renewer.register(id, onRenewal);
    }
}
