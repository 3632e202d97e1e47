package io.quorate.engine.service.v3.service;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.quorate.api.common.MemberScope;
import io.quorate.api.common.memory.MemoryPool;
import io.quorate.api.http.ConnectionAttributes;
import io.quorate.api.proto.LeaseGrantRequest;
import io.quorate.api.proto.LeaseGrantResponse;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.LeaseKeepAliveRequest;
import io.quorate.api.proto.LeaseKeepAliveResponse;
import io.quorate.api.proto.LeaseLeasesRequest;
import io.quorate.api.proto.LeaseRevokeRequest;
import io.quorate.api.proto.LeaseRevokeResponse;
import io.quorate.api.proto.LeaseTimeToLiveRequest;
import io.quorate.api.proto.LeaseTimeToLiveResponse;
import io.quorate.engine.node.Kv;
import io.quorate.engine.node.Leases;
import io.quorate.engine.node.peer.LeaseTimeToLive;
import io.quorate.engine.service.pipeline.Access;
import io.quorate.engine.service.pipeline.RequestContext;
import io.quorate.engine.service.pipeline.ShutdownPhase;
import io.quorate.engine.service.tracing.RequestTrace;
import io.quorate.engine.service.v3.convert.Responses;
import io.quorate.engine.service.v3.response.ResponseStreamer;
import io.quorate.engine.service.v3.response.StreamedResponse;
import io.quorate.engine.service.v3.rpc.Route;
import io.quorate.engine.service.v3.rpc.Rpc;
import io.quorate.engine.state.KvReader;
import io.quorate.engine.state.auth.AuthState;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.DeferredRange;
import io.quorate.engine.state.model.ZeroCopyBytes;
import io.quorate.engine.state.mvcc.RangeScan;

import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** The Lease service. */
public final class LeaseService {
    /** The TTL reported for a lease that does not exist. */
    private static final long TTL_NOT_FOUND = -1;

    /** The heap size of a key in a response, excluding its bytes. */
    private static final int KEY_OVERHEAD_BYTES = 48;

    private final Leases leases;
    private final Kv kv;
    private final Responses responses;
    private final ResponseStreamer streamer;
    private final MemoryPool renewals;

    /**
     * Creates the service.
     *
     * @param renewals the memory for the renewals in flight; see {@link KeepAliveStream}
     */
    public LeaseService(
            Leases leases,
            Kv kv,
            Responses responses,
            ResponseStreamer streamer,
            MemoryPool renewals) {
        this.leases = leases;
        this.kv = kv;
        this.responses = responses;
        this.streamer = streamer;
        this.renewals = renewals;
    }

    /** Returns the methods of this service. */
    public List<Route<?, ?>> routes() {
        return List.of(

                // Every lock and election starts with a grant, so grants have priority.
                Rpc.of(LeaseGrpc.getLeaseGrantMethod())
                        .access(Access.USER_LINEARIZABLE)
                        .rateLimited()
                        .withPriority()
                        .audit((request, targets) -> targets.addLease(request.getID()))
                        .auditResponse((response, targets) -> targets.addLease(response.getID()))
                        .unary(this::grant),
                Rpc.of(LeaseGrpc.getLeaseRevokeMethod())
                        .access(Access.USER_LINEARIZABLE)
                        .audit((request, targets) -> targets.addLease(request.getID()))
                        .unary(this::revoke),
                Rpc.of(LeaseGrpc.getLeaseKeepAliveMethod())
                        .access(Access.CHECKED_BY_HANDLER)
                        .readOnly()
                        .audit((request, targets) -> targets.addLease(request.getID()))
                        .bidiStreaming(this::keepAlive),
                Rpc.of(LeaseGrpc.getLeaseTimeToLiveMethod())
                        .access(Access.USER)
                        .rateLimited()
                        .readOnly()
                        .audit((request, targets) -> targets.addLease(request.getID()))
                        .largeUnary(this::timeToLive),
                Rpc.of(LeaseGrpc.getLeaseLeasesMethod())
                        .access(Access.USER)
                        .rateLimited()
                        .readOnly()
                        .largeUnary(this::list));
    }

    private LeaseGrantResponse grant(LeaseGrantRequest request, RequestContext context) {
        Command command = leases.newGrant(request.getID(), request.getTTL());
        var grant = (Result.LeaseGrant) context.propose(command, context.authorizedCaller());
        return LeaseGrantResponse.newBuilder()
                .setHeader(responses.header(grant.revision()))
                .setID(grant.id())
                .setTTL(grant.ttl())
                .build();
    }

    private LeaseRevokeResponse revoke(LeaseRevokeRequest request, RequestContext context) {
        Result result =
                context.propose(new Command.LeaseRevoke(request), context.authorizedCaller());
        return LeaseRevokeResponse.newBuilder()
                .setHeader(responses.header(result.revision()))
                .build();
    }

    private ServerCall.Listener<LeaseKeepAliveRequest> keepAlive(
            ServerCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> call,
            Metadata headers,
            RequestContext context) {
        Executor executor =
                Objects.requireNonNullElse(
                        call.getAttributes().get(ConnectionAttributes.EXECUTOR),
                        task -> MemberScope.virtualThread().name("lease-keep-alive").start(task));
        return ServerCalls.<LeaseKeepAliveRequest, LeaseKeepAliveResponse>asyncBidiStreamingCall(
                        observer -> {
                            var stream =
                                    new KeepAliveStream(
                                            (ServerCallStreamObserver<LeaseKeepAliveResponse>)
                                                    observer,
                                            renewals,
                                            executor,
                                            id -> renew(id, context));
                            // As late as in etcd, because the client may have no other endpoint.
                            context.onShutdown(ShutdownPhase.GRACE_PERIOD_OVER, stream::stop);
                            return stream;
                        })
                .startCall(call, headers);
    }

    private StreamedResponse timeToLive(LeaseTimeToLiveRequest request, RequestContext context) {
        // Listing the keys of a lease requires read permission on all of them.
        if (request.getKeys()) {
            context.authState()
                    .requireReadOnKeys(
                            context.authorizedCaller(), leases.reader().keys(request.getID()));
        }
        Optional<LeaseTimeToLive> timeToLive = leases.timeToLive(request.getID()).join();
        // An unrelated auth change during the wait must not make the caller outdated.
        if (request.getKeys()) context.require(Access.USER);
        Caller caller = context.authorizedCaller();
        List<byte[]> keys = leases.reader().keys(request.getID());
        if (isRevoked(request.getID())) timeToLive = Optional.empty();
        LeaseTimeToLiveResponse.Builder response =
                LeaseTimeToLiveResponse.newBuilder()
                        .setHeader(responses.header(kv.revision()))
                        .setID(request.getID())
                        .setTTL(timeToLive.map(LeaseTimeToLive::remainingTtl).orElse(TTL_NOT_FOUND))
                        .setGrantedTTL(timeToLive.map(LeaseTimeToLive::grantedTtl).orElse(0L));
        if (request.getKeys() && timeToLive.isPresent()) {
            if (!fitsInline(keys)) return streamKeys(response.build(), context);
            // Keys may have been attached, or permissions revoked, in the meantime.
            context.authState().requireReadOnKeys(caller, keys);
            context.authState().requireCurrentRevision(caller);
            keys.forEach(key -> response.addKeys(ZeroCopyBytes.of(key)));
        }
        return StreamedResponse.of(response.getHeader().getRevision(), response.build());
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
    private StreamedResponse streamKeys(LeaseTimeToLiveResponse fields, RequestContext context) {
        return KvReader.retryIfPinLost(
                () -> DeferredRange.leaseKeys(fields.getID(), kv.revision()),
                keys -> {
                    if (isRevoked(fields.getID())) {
                        var notFound = fields.toBuilder().setTTL(TTL_NOT_FOUND).clearGrantedTTL();
                        return StreamedResponse.of(
                                fields.getHeader().getRevision(), notFound.build());
                    }
                    return streamer.withRange(
                            fields,
                            LeaseTimeToLiveResponse.KEYS_FIELD_NUMBER,
                            keys,
                            scan -> requireReadOnKeys(context, scan),
                            context::isCancelled);
                });
    }

    /** Checked after reading the keys, so that a lease never appears alive without them. */
    private boolean isRevoked(long leaseId) {
        return leases.reader().get(leaseId).isEmpty();
    }

    private static void requireReadOnKeys(RequestContext context, RangeScan keys) {
        Caller caller = context.authorizedCaller();
        AuthState auth = context.authState();
        if (!auth.isUnrestricted(caller)) {
            keys.forEachKey(key -> auth.requireReadOnKeys(caller, List.of(key)));
        }
        context.authState().requireCurrentRevision(caller);
    }

    private StreamedResponse list(LeaseLeasesRequest request, RequestContext context) {
        context.awaitReadIndex();
        return streamer.leases(
                leases.reader().count(),
                () -> {
                    List<Long> ids = leases.ids();
                    requireReadOnLeaseKeys(context, ids);
                    return ids;
                });
    }

    /**
     * Requires read permission on the keys of all leases. As in etcd, one unreadable key fails the
     * whole request.
     */
    private void requireReadOnLeaseKeys(RequestContext context, List<Long> leaseIds) {
        Caller caller = context.authorizedCaller();
        AuthState auth = context.authState();
        if (!auth.enabled()) {
            return;
        }
        for (long id : leaseIds) {
            auth.requireReadOnKeys(caller, leases.reader().keys(id));
        }
        context.authState().requireCurrentRevision(caller);
    }

    /** Requires write permission on all keys of a lease in order to renew it. */
    private void authorizeRenewal(long id, RequestContext context) {
        if (!context.authState().enabled()) {
            return;
        }
        context.require(Access.USER);
        Caller caller = context.authorizedCaller();
        context.authState().requireWriteOnKeys(caller, leases.reader().keys(id));
        context.authState().requireCurrentRevision(caller);
    }

    /**
     * Renews a lease. The header revision is read first, so a successful renewal never carries a
     * revision at which the lease was already revoked.
     */
    private CompletableFuture<LeaseKeepAliveResponse> renew(long id, RequestContext context) {
        LeaseKeepAliveResponse.Builder response =
                LeaseKeepAliveResponse.newBuilder()
                        .setHeader(responses.header(kv.revision()))
                        .setID(id);
        authorizeRenewal(id, context);
        RequestTrace trace = context.trace();
        CompletableFuture<Long> renewal =
                trace == null ? leases.renew(id) : trace.timeRenewal(id, leases::renew);
        return renewal.thenApply(ttl -> response.setTTL(ttl).build());
    }
}
