package io.quorate.engine.node.peer;

import io.quorate.engine.node.codec.PeerCall;
import io.quorate.engine.node.codec.PeerCall.Kind;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.Member;
import io.quorate.engine.state.mvcc.KvHash;
import io.quorate.engine.v2store.V2StoreHash;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;

/**
 * Sends the requests that a member makes to the leader for its clients as messages of the peer
 * transport, and responds to those of other members. They therefore work whenever Raft does, even
 * if the leader cannot be dialed. All other requests, and those to etcd, go to a fallback client.
 * Thread-safe.
 *
 * <p>A transport may drop a message silently. These requests are idempotent, so each is
 * retransmitted until it times out, and the first response counts.
 */
public final class TransportPeerClient implements PeerClient {
    /** Keeps queries from filling the transport's queue. Renewals have their own limits. */
    static final int MAX_SENT_QUERIES = 1024;

    static final int MAX_SERVED_QUERIES = 8 * MAX_SENT_QUERIES;

    /** The {@link #PROMOTION_ERRORS}. The index is the code on the wire. */
    private static final List<EtcdError> REJECTIONS =
            List.of(
                    EtcdError.MEMBER_NOT_FOUND,
                    EtcdError.MEMBER_NOT_LEARNER,
                    EtcdError.LEARNER_NOT_READY,
                    EtcdError.NOT_ENOUGH_STARTED);

    private static final long[] NO_VALUES = {};

    private final long localId;
    private final PeerClient fallback;
    private final LongPredicate servesRequests;
    private final LongSupplier nanoTime;
    private final long timeoutNanos;
    private final long retransmitNanos;
    private final Semaphore servedQueries = new Semaphore(MAX_SERVED_QUERIES);
    private volatile Consumer<PeerCall> sender = _ -> {};
    private volatile @Nullable Service service;

    // Guarded by this. Futures are completed, and messages sent, without holding the lock.
    private final Map<Long, Request<?>> requests = new LinkedHashMap<>();
    private long nextId;
    private boolean closed;

    /** Serves the methods of {@link PeerClient} with the same names. No method may block. */
    public interface Service {
        /** Must limit the number of pending renewals. */
        CompletableFuture<long[]> renewAll(long[] leaseIds);

        CompletableFuture<Optional<LeaseTimeToLive>> timeToLive(long leaseId);

        CompletableFuture<Void> checkPromotion(long learnerId);
    }

    /**
     * Creates a client, which drops all messages until {@link #start}.
     *
     * @param fallback closed with this client
     * @param servesRequests tests whether a peer serves requests over the transport
     * @param firstId random, so that a response from before a restart matches no request
     */
    public TransportPeerClient(
            long localId,
            PeerClient fallback,
            LongPredicate servesRequests,
            long firstId,
            LongSupplier nanoTime,
            Duration timeout,
            Duration retransmitInterval) {
        this.localId = localId;
        this.fallback = fallback;
        this.servesRequests = servesRequests;
        this.nextId = firstId;
        this.nanoTime = nanoTime;
        this.timeoutNanos = timeout.toNanos();
        this.retransmitNanos = retransmitInterval.toNanos();
    }

    /**
     * Starts sending and serving requests.
     *
     * @param messageSender called on any thread; must not block
     */
    public void start(Consumer<PeerCall> messageSender, Service localService) {
        sender = messageSender;
        service = localService;
    }

    @Override
    public boolean advertisesBatches(Member leader) {
        return servesRequests.test(leader.id());
    }

    @Override
    public CompletableFuture<long[]> renewAll(Member leader, long[] leaseIds) {
        if (!servesRequests.test(leader.id())) return fallback.renewAll(leader, leaseIds);
        return send(
                leader,
                Kind.RENEW,
                leaseIds,
                ttls -> {
                    PeerCall.require(ttls.length == leaseIds.length);
                    return ttls;
                });
    }

    @Override
    public CompletableFuture<Optional<LeaseTimeToLive>> timeToLive(Member leader, long leaseId) {
        if (!servesRequests.test(leader.id())) return fallback.timeToLive(leader, leaseId);
        return send(
                leader,
                Kind.TIME_TO_LIVE,
                new long[] {leaseId},
                ttls -> {
                    if (ttls.length == 0) return Optional.empty();
                    PeerCall.require(ttls.length == 2);
                    return Optional.of(new LeaseTimeToLive(leaseId, ttls[0], ttls[1]));
                });
    }

    @Override
    public CompletableFuture<Void> checkPromotion(Member leader, long learnerId) {
        if (!servesRequests.test(leader.id())) return fallback.checkPromotion(leader, learnerId);
        return send(
                leader,
                Kind.CHECK_PROMOTION,
                new long[] {learnerId},
                codes -> {
                    if (codes.length == 0) return null;
                    PeerCall.require(codes[0] >= 0 && codes[0] < REJECTIONS.size());
                    throw REJECTIONS.get((int) codes[0]).exception();
                });
    }

    private <T> CompletableFuture<T> send(
            Member peer, Kind kind, long[] values, Function<long[], T> decoder) {
        long id;
        Request<T> request;
        synchronized (this) {
            if (closed || (kind != Kind.RENEW && requests.size() >= MAX_SENT_QUERIES)) {
                return CompletableFuture.failedFuture(
                        new IOException(closed ? "the client is closed" : "too many requests"));
            }
            id = nextId++;
            request = new Request<>(new PeerCall(peer.id(), localId, kind, id, values), decoder);
            requests.put(id, request);
        }
        var _ = request.future.whenComplete((_, _) -> forget(id));
        request.transmit();
        return request.future;
    }

    private synchronized void forget(long id) {
        requests.remove(id);
    }

    private synchronized List<Request<?>> pendingRequests() {
        return List.copyOf(requests.values());
    }

    /** Retransmits and expires requests. Called at each Raft tick. */
    public void tick() {
        long now = nanoTime.getAsLong();
        for (Request<?> request : pendingRequests()) {
            if (now - request.startNanos >= timeoutNanos
                    || !servesRequests.test(request.call.to())) {
                request.fail("the leader has not responded");
            } else if (now - request.sentNanos >= retransmitNanos) {
                request.sentNanos = now;
                request.transmit();
            }
        }
    }

    /**
     * Handles a request or a response. Does not block.
     *
     * @param from the member ID of the connection
     * @throws IllegalArgumentException if a result does not fit its request
     */
    public void handle(long from, PeerCall call) {
        Service local = service;
        if (local == null || call.to() != localId) return;
        switch (call.kind()) {
            case RESULT, UNAVAILABLE -> onResponse(from, call);
            case RENEW -> respond(from, call.id(), local.renewAll(call.values()));
            case TIME_TO_LIVE, CHECK_PROMOTION -> respond(from, call.id(), query(local, call));
        }
    }

    private void onResponse(long from, PeerCall response) {
        Request<?> request;
        synchronized (this) {
            request = requests.get(response.id());
        }
        if (request == null || request.call.to() != from) return;
        if (response.kind() == Kind.RESULT) request.complete(response.values());
        else request.fail("the leader cannot serve the request now");
    }

    private CompletableFuture<long[]> query(Service local, PeerCall request) {
        if (!servedQueries.tryAcquire()) {
            return CompletableFuture.failedFuture(EtcdError.OVERLOADED.exception());
        }
        long subjectId = request.values()[0];
        CompletableFuture<long[]> result =
                request.kind() == Kind.TIME_TO_LIVE
                        ? local.timeToLive(subjectId).thenApply(TransportPeerClient::encodeTtls)
                        : local.checkPromotion(subjectId).handle((_, e) -> encodeRejection(e));
        return result.whenComplete((_, _) -> servedQueries.release());
    }

    private static long[] encodeTtls(Optional<LeaseTimeToLive> lease) {
        return lease.map(ttl -> new long[] {ttl.grantedTtl(), ttl.remainingTtl()})
                .orElse(NO_VALUES);
    }

    private static long[] encodeRejection(@Nullable Throwable thrown) {
        if (thrown == null) return NO_VALUES;
        Throwable cause = thrown instanceof CompletionException ? thrown.getCause() : thrown;
        if (cause instanceof EtcdException e && REJECTIONS.contains(e.error())) {
            return new long[] {REJECTIONS.indexOf(e.error())};
        }
        throw new CompletionException(thrown);
    }

    private void respond(long to, long id, CompletableFuture<long[]> result) {
        var _ =
                result.whenComplete((values, thrown) -> {
                    PeerCall response =
                            thrown == null
                                    ? new PeerCall(to, localId, Kind.RESULT, id, values)
                                    : new PeerCall(to, localId, Kind.UNAVAILABLE, id, NO_VALUES);
                    sender.accept(response);
                });
    }

    @Override
    public CompletableFuture<Long> renew(Member leader, long leaseId) {
        return fallback.renew(leader, leaseId);
    }

    @Override
    public CompletableFuture<Void> promote(Member leader, long learnerId, String token) {
        return fallback.promote(leader, learnerId, token);
    }

    @Override
    public CompletableFuture<Boolean> runsEtcd(Member peer) {
        return fallback.runsEtcd(peer);
    }

    @Override
    public CompletableFuture<String> version(Member peer) {
        return fallback.version(peer);
    }

    @Override
    public CompletableFuture<KvHash> hashKv(Member peer, long revision) {
        return fallback.hashKv(peer, revision);
    }

    @Override
    public CompletableFuture<V2StoreHash> hashV2(Member peer, long index) {
        return fallback.hashV2(peer, index);
    }

    @Override
    public CompletableFuture<PeerProgress> progress(Member peer) {
        return fallback.progress(peer);
    }

    @Override
    public CompletableFuture<byte[]> fetch(Member peer, String path, Duration timeout) {
        return fallback.fetch(peer, path, timeout);
    }

    @Override
    public void close() {
        synchronized (this) {
            closed = true;
        }
        pendingRequests().forEach(request -> request.fail("the client is closed"));
        fallback.close();
    }

    /** A request that waits for its response. */
    private final class Request<T> {
        private final PeerCall call;
        private final Function<long[], T> decoder;
        private final CompletableFuture<T> future = new CompletableFuture<>();
        private final long startNanos = nanoTime.getAsLong();

        /** Confined to the ticker. */
        private long sentNanos = startNanos;

        Request(PeerCall call, Function<long[], T> decoder) {
            this.call = call;
            this.decoder = decoder;
        }

        void transmit() {
            sender.accept(call);
        }

        void complete(long[] values) {
            try {
                future.complete(decoder.apply(values));
            } catch (EtcdException rejection) {
                future.completeExceptionally(rejection);
            }
        }

        void fail(String reason) {
            future.completeExceptionally(new IOException(reason));
        }
    }
}
