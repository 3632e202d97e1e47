package io.quorate.engine.service.v3.service;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.quorate.api.proto.LeaseGrantRequest;
import io.quorate.api.proto.LeaseGrantResponse;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.LeaseKeepAliveRequest;
import io.quorate.api.proto.LeaseKeepAliveResponse;
import io.quorate.api.proto.LeaseLeasesRequest;
import io.quorate.api.proto.LeaseLeasesResponse;
import io.quorate.api.proto.LeaseRevokeRequest;
import io.quorate.api.proto.LeaseRevokeResponse;
import io.quorate.api.proto.LeaseStatus;
import io.quorate.api.proto.LeaseTimeToLiveRequest;
import io.quorate.api.proto.LeaseTimeToLiveResponse;
import io.quorate.engine.node.Node;
import io.quorate.engine.node.lease.LeaseTimeToLive;
import io.quorate.engine.service.v3.convert.Responses;
import io.quorate.engine.service.v3.convert.ZeroCopyBytes;
import io.quorate.engine.service.v3.interceptor.AuthInterceptor;
import io.quorate.engine.state.auth.AuthState;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.Caller;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Leases (LE-*). */
public final class LeaseService extends LeaseGrpc.LeaseImplBase {
    /** The TTL of a lease that is not there (LE-10). */
    private static final long TTL_NOT_FOUND = -1;

    private final Node node;
    private final AuthInterceptor authenticator;
    private final Responses responses;

    public LeaseService(Node node, AuthInterceptor authenticator, Responses responses) {
        this.node = node;
        this.authenticator = authenticator;
        this.responses = responses;
    }

    @Override
    public void leaseGrant(LeaseGrantRequest request, StreamObserver<LeaseGrantResponse> observer) {
        UnaryCalls.respond(
                observer,
                () -> {
                    Caller caller = requireUserToPropose();
                    Result.LeaseGrant granted =
                            (Result.LeaseGrant)
                                    node.grantLease(request.getID(), request.getTTL(), caller)
                                            .join();
                    return LeaseGrantResponse.newBuilder()
                            .setHeader(responses.header(granted.revision()))
                            .setID(granted.id())
                            .setTTL(granted.ttl())
                            .build();
                });
    }

    @Override
    public void leaseRevoke(
            LeaseRevokeRequest request, StreamObserver<LeaseRevokeResponse> observer) {
        UnaryCalls.respond(
                observer,
                () -> {
                    Command revoke = new Command.LeaseRevoke(request.getID());
                    Result result = node.propose(revoke, requireUserToPropose()).join();
                    return LeaseRevokeResponse.newBuilder()
                            .setHeader(responses.header(result.revision()))
                            .build();
                });
    }

    @Override
    public StreamObserver<LeaseKeepAliveRequest> leaseKeepAlive(
            StreamObserver<LeaseKeepAliveResponse> observer) {
        return new KeepAliveStream(
                (ServerCallStreamObserver<LeaseKeepAliveResponse>) observer, this::renew);
    }

    @Override
    public void leaseTimeToLive(
            LeaseTimeToLiveRequest request, StreamObserver<LeaseTimeToLiveResponse> observer) {
        UnaryCalls.respond(observer, () -> timeToLive(request));
    }

    private LeaseTimeToLiveResponse timeToLive(LeaseTimeToLiveRequest request) {
        Caller caller = requireUser();
        // The keys of a lease are shown to callers that may read them all (LE-14).
        if (request.getKeys()) {
            authenticator.auth().requireReads(caller, node.state().leaseKeys(request.getID()));
        }
        Optional<LeaseTimeToLive> time = node.leaseTimeToLive(request.getID()).join();
        LeaseTimeToLiveResponse.Builder response =
                LeaseTimeToLiveResponse.newBuilder()
                        .setHeader(responses.header(node.state().revision()))
                        .setID(request.getID())
                        .setTTL(time.map(LeaseTimeToLive::remainingTtl).orElse(TTL_NOT_FOUND))
                        .setGrantedTTL(time.map(LeaseTimeToLive::grantedTtl).orElse(0L));
        if (request.getKeys()) {
            List<byte[]> keys = node.state().leaseKeys(request.getID());
            // Keys may have come since, and rights gone.
            authenticator.auth().requireReads(caller, keys);
            authenticator.auth().requireCurrentRevision(caller);
            keys.forEach(key -> response.addKeys(ZeroCopyBytes.of(key)));
        }
        return response.build();
    }

    @Override
    public void leaseLeases(
            LeaseLeasesRequest request, StreamObserver<LeaseLeasesResponse> observer) {
        UnaryCalls.respond(
                observer,
                () -> {
                    Caller caller = requireUser();
                    LeaseLeasesResponse.Builder response = LeaseLeasesResponse.newBuilder();
                    List<Long> ids = node.leases();
                    requireReads(caller, ids);
                    ids.forEach(id -> response.addLeases(LeaseStatus.newBuilder().setID(id)));
                    return response.setHeader(responses.header(node.state().revision())).build();
                });
    }

    /** The caller of what every user may do (SE-93). */
    private Caller requireUser() {
        Caller caller = authenticator.current();
        authenticator.auth().requireUser(caller);
        return caller;
    }

    private Caller requireUserToPropose() {
        Caller caller = authenticator.linearizable();
        authenticator.auth().requireUser(caller);
        return caller;
    }

    /** As in etcd, a caller that may not read a key hears of no lease. */
    private void requireReads(Caller caller, List<Long> leases) {
        AuthState auth = authenticator.auth();
        if (!auth.enabled()) {
            return;
        }
        for (long id : leases) {
            auth.requireReads(caller, node.state().leaseKeys(id));
        }
        authenticator.auth().requireCurrentRevision(caller);
    }

    /** A caller that could not write a lease's keys must not keep them alive (SE-111). */
    private void authorizeRenewal(long id) {
        if (!authenticator.auth().enabled()) {
            return;
        }
        Caller caller = requireUser();
        authenticator.auth().requireWrites(caller, node.state().leaseKeys(id));
        authenticator.auth().requireCurrentRevision(caller);
    }

    /**
     * Renews a lease. The header's revision is taken before that: a client that sees the revision
     * of its lease's end never sees it renewed at it (LE-08).
     */
    private CompletableFuture<LeaseKeepAliveResponse> renew(long id) {
        LeaseKeepAliveResponse.Builder response =
                LeaseKeepAliveResponse.newBuilder()
                        .setHeader(responses.header(node.state().revision()))
                        .setID(id);
        authorizeRenewal(id);
        return node.renewLease(id).thenApply(ttl -> response.setTTL(ttl).build());
    }
}
