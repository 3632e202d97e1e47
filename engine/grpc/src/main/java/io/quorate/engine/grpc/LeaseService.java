package io.quorate.engine.grpc;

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
import io.quorate.engine.node.LeaseTime;
import io.quorate.engine.node.Node;
import io.quorate.engine.state.AuthState;
import io.quorate.engine.state.Caller;
import io.quorate.engine.state.Command;
import io.quorate.engine.state.Result;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Leases (LE-*). */
final class LeaseService extends LeaseGrpc.LeaseImplBase {
    /** The TTL of a lease that is not there (LE-10). */
    private static final long GONE = -1;

    private final Node node;
    private final Callers callers;
    private final Answers answers;

    LeaseService(Node node, Callers callers, Answers answers) {
        this.node = node;
        this.callers = callers;
        this.answers = answers;
    }

    @Override
    public void leaseGrant(LeaseGrantRequest request, StreamObserver<LeaseGrantResponse> observer) {
        Unary.answer(
                observer,
                () -> {
                    Caller caller = requireUserToPropose();
                    Result.LeaseGrant granted =
                            (Result.LeaseGrant)
                                    node.grantLease(request.getID(), request.getTTL(), caller)
                                            .join();
                    return LeaseGrantResponse.newBuilder()
                            .setHeader(answers.header(granted.revision()))
                            .setID(granted.id())
                            .setTTL(granted.ttl())
                            .build();
                });
    }

    @Override
    public void leaseRevoke(
            LeaseRevokeRequest request, StreamObserver<LeaseRevokeResponse> observer) {
        Unary.answer(
                observer,
                () -> {
                    Command revoke = new Command.LeaseRevoke(request.getID());
                    Result done = node.propose(revoke, requireUserToPropose()).join();
                    return LeaseRevokeResponse.newBuilder()
                            .setHeader(answers.header(done.revision()))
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
        Unary.answer(observer, () -> timeToLive(request));
    }

    private LeaseTimeToLiveResponse timeToLive(LeaseTimeToLiveRequest request) {
        Caller caller = requireUser();
        // The keys of a lease are shown to callers that may read them all (LE-14).
        if (request.getKeys()) {
            callers.auth().requireReads(caller, node.state().leaseKeys(request.getID()));
        }
        Optional<LeaseTime> time = node.leaseTimeToLive(request.getID()).join();
        LeaseTimeToLiveResponse.Builder response =
                LeaseTimeToLiveResponse.newBuilder()
                        .setHeader(answers.header(node.state().revision()))
                        .setID(request.getID())
                        .setTTL(time.map(LeaseTime::left).orElse(GONE))
                        .setGrantedTTL(time.map(LeaseTime::granted).orElse(0L));
        if (request.getKeys()) {
            List<byte[]> keys = node.state().leaseKeys(request.getID());
            // Keys may have come since, and rights gone.
            callers.auth().requireReads(caller, keys);
            callers.auth().requireCurrent(caller);
            keys.forEach(key -> response.addKeys(Bytes.of(key)));
        }
        return response.build();
    }

    @Override
    public void leaseLeases(
            LeaseLeasesRequest request, StreamObserver<LeaseLeasesResponse> observer) {
        Unary.answer(
                observer,
                () -> {
                    Caller caller = requireUser();
                    LeaseLeasesResponse.Builder response = LeaseLeasesResponse.newBuilder();
                    List<Long> ids = node.leases();
                    requireReads(caller, ids);
                    ids.forEach(id -> response.addLeases(LeaseStatus.newBuilder().setID(id)));
                    return response.setHeader(answers.header(node.state().revision())).build();
                });
    }

    /** The caller of what every user may do (SE-93). */
    private Caller requireUser() {
        Caller caller = callers.current();
        callers.auth().requireUser(caller);
        return caller;
    }

    private Caller requireUserToPropose() {
        Caller caller = callers.linearizable();
        callers.auth().requireUser(caller);
        return caller;
    }

    /** As in etcd, a caller that may not read a key hears of no lease. */
    private void requireReads(Caller caller, List<Long> leases) {
        AuthState auth = callers.auth();
        if (!auth.enabled()) {
            return;
        }
        for (long id : leases) {
            auth.requireReads(caller, node.state().leaseKeys(id));
        }
        callers.auth().requireCurrent(caller);
    }

    /** A caller that could not write a lease's keys must not keep them alive (SE-111). */
    private void requireRenewal(long id) {
        if (!callers.auth().enabled()) {
            return;
        }
        Caller caller = requireUser();
        callers.auth().requireWrites(caller, node.state().leaseKeys(id));
        callers.auth().requireCurrent(caller);
    }

    /**
     * Renews a lease. The header's revision is taken before that: a client that sees the revision
     * of its lease's end never sees it renewed at it (LE-08).
     */
    private CompletableFuture<LeaseKeepAliveResponse> renew(long id) {
        LeaseKeepAliveResponse.Builder response =
                LeaseKeepAliveResponse.newBuilder()
                        .setHeader(answers.header(node.state().revision()))
                        .setID(id);
        requireRenewal(id);
        return node.renewLease(id).thenApply(ttl -> response.setTTL(ttl).build());
    }
}
