package io.quorate.engine.service.v3.service;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.quorate.api.common.memory.MemoryPool;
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
import io.quorate.engine.node.Node;
import io.quorate.engine.node.lease.LeaseTimeToLive;
import io.quorate.engine.service.v3.convert.Responses;
import io.quorate.engine.service.v3.interceptor.AuthInterceptor;
import io.quorate.engine.service.v3.response.ResponseStreamer;
import io.quorate.engine.service.v3.tracing.CallTrace;
import io.quorate.engine.state.KvReader;
import io.quorate.engine.state.auth.AuthState;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.DeferredRange;
import io.quorate.engine.state.model.ZeroCopyBytes;
import io.quorate.engine.state.mvcc.RangeScan;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/** The Lease service. */
public final class LeaseService extends LeaseGrpc.LeaseImplBase {
    /** The TTL reported for a lease that does not exist. */
    private static final long TTL_NOT_FOUND = -1;

    /** The heap size of a key in a response, excluding its bytes. */
    private static final int KEY_OVERHEAD_BYTES = 48;

    private final Node node;
    private final AuthInterceptor authenticator;
    private final Responses responses;
    private final ResponseStreamer streamer;
    private final MemoryPool pipelinedRenewals;

    public LeaseService(
            Node node,
            AuthInterceptor authenticator,
            Responses responses,
            ResponseStreamer streamer) {
        this.node = node;
        this.authenticator = authenticator;
        this.responses = responses;
        this.streamer = streamer;
        MemoryPool connections = node.memory().connections();
        this.pipelinedRenewals = connections.partition(connections.capacityBytes() / 16);
    }

    @Override
    public void leaseGrant(LeaseGrantRequest request, StreamObserver<LeaseGrantResponse> observer) {
        UnaryCalls.respond(
                observer,
                () -> {
                    Caller caller = requireUserToPropose();
                    Result.LeaseGrant grant =
                            (Result.LeaseGrant)
                                    CallTrace.propose(
                                            node,
                                            node.newLeaseGrant(request.getID(), request.getTTL()),
                                            caller);
                    return LeaseGrantResponse.newBuilder()
                            .setHeader(responses.header(grant.revision()))
                            .setID(grant.id())
                            .setTTL(grant.ttl())
                            .build();
                });
    }

    @Override
    public void leaseRevoke(
            LeaseRevokeRequest request, StreamObserver<LeaseRevokeResponse> observer) {
        UnaryCalls.respond(
                observer,
                () -> {
                    Command revoke = new Command.LeaseRevoke(request);
                    Result result = CallTrace.propose(node, revoke, requireUserToPropose());
                    return LeaseRevokeResponse.newBuilder()
                            .setHeader(responses.header(result.revision()))
                            .build();
                });
    }

    @Override
    public StreamObserver<LeaseKeepAliveRequest> leaseKeepAlive(
            StreamObserver<LeaseKeepAliveResponse> observer) {
        return new KeepAliveStream(
                (ServerCallStreamObserver<LeaseKeepAliveResponse>) observer,
                pipelinedRenewals,
                this::renew);
    }

    @Override
    public void leaseTimeToLive(
            LeaseTimeToLiveRequest request, StreamObserver<LeaseTimeToLiveResponse> observer) {
        UnaryCalls.respondOrStream(
                observer, () -> timeToLive(request, UnaryCalls.cancellationCheck(observer)));
    }

    private Object timeToLive(LeaseTimeToLiveRequest request, BooleanSupplier isCancelled) {
        Caller caller = requireUser();
        // Listing the keys of a lease requires read permission on all of them.
        if (request.getKeys()) {
            authenticator
                    .authState()
                    .requireReadOnKeys(caller, node.state().leases().keys(request.getID()));
        }
        Optional<LeaseTimeToLive> timeToLive = node.leaseTimeToLive(request.getID()).join();
        List<byte[]> keys = node.state().leases().keys(request.getID());
        if (isRevoked(request.getID())) timeToLive = Optional.empty();
        LeaseTimeToLiveResponse.Builder response =
                LeaseTimeToLiveResponse.newBuilder()
                        .setHeader(responses.header(node.state().revision()))
                        .setID(request.getID())
                        .setTTL(timeToLive.map(LeaseTimeToLive::remainingTtl).orElse(TTL_NOT_FOUND))
                        .setGrantedTTL(timeToLive.map(LeaseTimeToLive::grantedTtl).orElse(0L));
        if (request.getKeys() && timeToLive.isPresent()) {
            if (!fitsInline(keys)) return streamKeys(response.build(), caller, isCancelled);
            // Keys may have been attached, or permissions revoked, in the meantime.
            authenticator.authState().requireReadOnKeys(caller, keys);
            authenticator.authState().requireCurrentRevision(caller);
            keys.forEach(key -> response.addKeys(ZeroCopyBytes.of(key)));
        }
        return response.build();
    }

    private static boolean fitsInline(List<byte[]> keys) {
        long bytes = 0;
        for (byte[] key : keys) {
            bytes += key.length + KEY_OVERHEAD_BYTES;
            if (bytes > ResponseStreamer.INLINE_BYTES) return false;
        }
        return true;
    }

    /**
     * Finds the keys by scanning the key index, because only it can be read at a pinned revision.
     */
    private Object streamKeys(
            LeaseTimeToLiveResponse fields, Caller caller, BooleanSupplier isCancelled) {
        return KvReader.retryIfPinLost(
                () -> DeferredRange.leaseKeys(fields.getID(), node.state().revision()),
                keys -> {
                    if (isRevoked(fields.getID())) {
                        return fields.toBuilder().setTTL(TTL_NOT_FOUND).clearGrantedTTL().build();
                    }
                    return streamer.withRange(
                            fields,
                            LeaseTimeToLiveResponse.KEYS_FIELD_NUMBER,
                            keys,
                            scan -> requireReadOnKeys(caller, scan),
                            isCancelled);
                });
    }

    /** Checked after reading the keys, so that a lease never appears alive without them. */
    private boolean isRevoked(long leaseId) {
        return node.state().leases().get(leaseId).isEmpty();
    }

    private void requireReadOnKeys(Caller caller, RangeScan keys) {
        AuthState auth = authenticator.authState();
        if (!auth.isUnrestricted(caller)) {
            keys.forEachKey(key -> auth.requireReadOnKeys(caller, List.of(key)));
        }
        authenticator.authState().requireCurrentRevision(caller);
    }

    @Override
    public void leaseLeases(
            LeaseLeasesRequest request, StreamObserver<LeaseLeasesResponse> observer) {
        UnaryCalls.respondOrStream(
                observer,
                () -> {
                    Caller caller = requireUser();
                    CallTrace.awaitReadBarrier(node);
                    return streamer.leases(() -> {
                        List<Long> ids = node.leaseIds();
                        requireReadOnLeaseKeys(caller, ids);
                        return ids;
                    });
                });
    }

    /** Returns the caller, who must be authenticated but needs no particular permission. */
    private Caller requireUser() {
        Caller caller = authenticator.currentCaller();
        authenticator.authState().requireUser(caller);
        return caller;
    }

    private Caller requireUserToPropose() {
        Caller caller = authenticator.linearizableCaller();
        authenticator.authState().requireUser(caller);
        return caller;
    }

    /**
     * Requires read permission on the keys of all leases. As in etcd, one unreadable key fails the
     * whole request.
     */
    private void requireReadOnLeaseKeys(Caller caller, List<Long> leaseIds) {
        AuthState auth = authenticator.authState();
        if (!auth.enabled()) {
            return;
        }
        for (long id : leaseIds) {
            auth.requireReadOnKeys(caller, node.state().leases().keys(id));
        }
        authenticator.authState().requireCurrentRevision(caller);
    }

    /** Requires write permission on all keys of a lease in order to renew it. */
    private void authorizeRenewal(long id) {
        if (!authenticator.authState().enabled()) {
            return;
        }
        Caller caller = requireUser();
        authenticator.authState().requireWriteOnKeys(caller, node.state().leases().keys(id));
        authenticator.authState().requireCurrentRevision(caller);
    }

    /**
     * Renews a lease. The header revision is read first, so a successful renewal never carries a
     * revision at which the lease was already revoked.
     */
    private CompletableFuture<LeaseKeepAliveResponse> renew(long id) {
        LeaseKeepAliveResponse.Builder response =
                LeaseKeepAliveResponse.newBuilder()
                        .setHeader(responses.header(node.state().revision()))
                        .setID(id);
        authorizeRenewal(id);
        return CallTrace.renewLease(node, id).thenApply(ttl -> response.setTTL(ttl).build());
    }
}
