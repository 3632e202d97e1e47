package io.quorate.api.client;

import static java.util.Objects.requireNonNull;

import io.grpc.Status;
import io.quorate.api.client.call.Futures;
import io.quorate.api.client.lease.LeaseRenewer;
import io.quorate.api.client.rpc.RpcClient;
import io.quorate.api.proto.LeaseGrantRequest;
import io.quorate.api.proto.LeaseGrantResponse;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.LeaseKeepAliveRequest;
import io.quorate.api.proto.LeaseKeepAliveResponse;
import io.quorate.api.proto.LeaseLeasesRequest;
import io.quorate.api.proto.LeaseLeasesResponse;
import io.quorate.api.proto.LeaseRevokeResponse;
import io.quorate.api.proto.LeaseTimeToLiveRequest;
import io.quorate.api.proto.LeaseTimeToLiveResponse;

import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * Client for the Lease service. Thread-safe. See {@link Client} for blocking and error handling.
 */
public final class LeaseClient {
    private final Client client;
    private final LeaseRenewer renewer;
    private final Executor listeners;
    private final RpcClient rpc;

    LeaseClient(Client client, RpcClient rpc, LeaseRenewer renewer, Executor listeners) {
        this.client = client;
        this.renewer = renewer;
        this.listeners = listeners;
        this.rpc = rpc;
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
                LeaseGrantRequest.newBuilder().setTTL(ttlSeconds).setID(id).build());
    }

    /**
     * Revokes a lease and deletes the keys attached to it. Its keep-alives in this client report
     * the loss first. An interrupt does not stop it, so it works in a {@code finally} block.
     *
     * @throws LeaseNotFoundException if the lease was gone already
     * @throws OutcomeUnknownException if no member confirms it in time. The client keeps trying
     *     until it is closed
     */
    public LeaseRevokeResponse revoke(long id) {
        return Futures.awaitRelease(renewer.revoke(id), rpc);
    }

    /**
     * Returns the remaining TTL of a lease in seconds, which is -1 if the lease does not exist.
     *
     * @param includeKeys whether to list the keys attached to the lease
     */
    public LeaseTimeToLiveResponse timeToLive(long id, boolean includeKeys) {
        return client.call(
                LeaseGrpc.getLeaseTimeToLiveMethod(),
                LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(includeKeys).build());
    }

    /** Lists the IDs of all leases. */
    public LeaseLeasesResponse list() {
        return client.call(
                LeaseGrpc.getLeaseLeasesMethod(), LeaseLeasesRequest.getDefaultInstance());
    }

    /**
     * Renews a lease once.
     *
     * @throws LeaseNotFoundException if the lease has expired or was revoked
     */
    public LeaseKeepAliveResponse keepAliveOnce(long id) {
        var request = LeaseKeepAliveRequest.newBuilder().setID(id).build();
        try (var stream =
                client.stream(
                        LeaseGrpc.getLeaseKeepAliveMethod(),
                        request,
                        client.config().callTimeout())) {
            LeaseKeepAliveResponse response =
                    stream.next()
                            .orElseThrow(() ->
                                    new RequestFailedException(
                                            Status.UNAVAILABLE.withDescription(
                                                    "the keep-alive stream ended without a response")));
            if (response.getTTL() <= 0) throw new LeaseNotFoundException();
            return response;
        }
    }

    /**
     * Renews a lease in the background, every third of its TTL, until the returned handle is closed
     * or the lease is lost. Blocks until the first renewal has been answered. Renewals move to
     * another member after a tenth of the TTL without a response.
     *
     * @throws LeaseNotFoundException if the lease has expired or was revoked
     * @throws RequestFailedException if the first renewal is refused, or is not answered in time
     */
    public LeaseKeepAlive keepAlive(long id) {
        return renewer.register(id, null, listeners);
    }

    /**
     * Like {@link #keepAlive(long)}, with a callback.
     *
     * @param onRenewal called after each successful renewal, in order and on a dedicated thread. It
     *     may block, and then gets only the latest renewal. Its exceptions are logged
     */
    public LeaseKeepAlive keepAlive(long id, Consumer<LeaseKeepAliveResponse> onRenewal) {
        return renewer.register(id, requireNonNull(onRenewal, "onRenewal"), listeners);
    }
}
