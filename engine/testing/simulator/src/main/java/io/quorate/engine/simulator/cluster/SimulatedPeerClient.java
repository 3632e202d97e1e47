package io.quorate.engine.simulator.cluster;

import io.quorate.engine.node.Node;
import io.quorate.engine.node.codec.Envelope;
import io.quorate.engine.node.codec.MemberRole;
import io.quorate.engine.node.codec.RaftMessage;
import io.quorate.engine.node.codec.RaftMessageCodec;
import io.quorate.engine.node.config.ServerVersion;
import io.quorate.engine.node.peer.LeaseTimeToLive;
import io.quorate.engine.node.peer.PeerClient;
import io.quorate.engine.node.peer.PeerProgress;
import io.quorate.engine.node.peer.UnsupportedRequestException;
import io.quorate.engine.simulator.trace.InvariantViolationError;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.Member;
import io.quorate.engine.state.mvcc.KvHash;
import io.quorate.engine.v2store.V2StoreHash;

import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;

/**
 * Sends the requests of one incarnation through the {@link SimulatedNetwork}, which delays, loses
 * and partitions requests and responses independently. One client in four finds that its leaders do
 * not support batches of renewals, as if they ran etcd. Another gets the batches too, instead of
 * the transport, so that {@link #afterTick} can check them.
 */
final class SimulatedPeerClient implements PeerClient {
    /** A member aborts its lease requests at its first Raft tick under another leader. */
    private static final int MAX_TICKS_UNDER_ANOTHER_LEADER = 2;

    private final SimulatedCluster cluster;
    private final Machine machine;
    private final Duration timeout;
    private final boolean supportsBatches;
    private final boolean supportsTransport;
    private final Map<CompletableFuture<?>, LeaseRequest> leaseRequests = new LinkedHashMap<>();
    private final Set<CompletableFuture<?>> pendingRequests = new LinkedHashSet<>();
    private boolean closed;

    private static final class LeaseRequest {
        private final long leaderId;
        private int ticksUnderAnotherLeader;

        LeaseRequest(long leaderId) {
            this.leaderId = leaderId;
        }
    }

    SimulatedPeerClient(SimulatedCluster cluster, Machine machine, Duration timeout) {
        this.cluster = cluster;
        this.machine = machine;
        this.timeout = timeout;
        int leaderBuild = cluster.random().nextInt(4);
        this.supportsBatches = leaderBuild > 0;
        this.supportsTransport = leaderBuild > 1;
    }

    /** Returns an incoming message as the build that this client's leaders run would send it. */
    byte[] asSentByLeaderBuild(byte[] message) {
        if (supportsTransport) return message;
        Envelope envelope = RaftMessageCodec.decodeEnvelope(message);
        if (!(envelope.message() instanceof RaftMessage raft)) return message;
        MemberRole sent = raft.role();
        var role =
                new MemberRole(
                        sent.replica(),
                        sent.priority(),
                        false,
                        sent.outOfSpace(),
                        sent.stateMib(),
                        sent.quorumMib());
        return RaftMessageCodec.encode(
                new Envelope(raft.withRole(role), envelope.identity(), envelope.timelineId()));
    }

    @Override
    public CompletableFuture<Long> renew(Member leader, long leaseId) {
        return sendForLease(leader, "renew", node -> node.api().peerService().renew(leaseId));
    }

    @Override
    public CompletableFuture<long[]> renewAll(Member leader, long[] leaseIds) {
        return sendForLease(
                leader,
                "renew all",
                node ->
                        supportsBatches
                                ? node.api().peerService().renewAll(leaseIds)
                                : unsupported());
    }

    @Override
    public CompletableFuture<Optional<LeaseTimeToLive>> timeToLive(Member leader, long leaseId) {
        return sendForLease(
                leader, "time to live", node -> node.api().peerService().timeToLive(leaseId));
    }

    @Override
    public CompletableFuture<Void> promote(Member leader, long learnerId, String token) {
        return send(
                leader,
                "promote",
                PROMOTION_ERRORS,
                node -> node.api().peerService().promote(learnerId, token));
    }

    @Override
    public CompletableFuture<Void> checkPromotion(Member leader, long learnerId) {
        return send(
                leader,
                "check promotion",
                PROMOTION_ERRORS,
                node -> node.api().peerService().checkPromotion(learnerId));
    }

    @Override
    public CompletableFuture<Boolean> runsEtcd(Member peer) {
        return send(peer, "runs etcd", Set.of(), _ -> CompletableFuture.completedFuture(false));
    }

    @Override
    public CompletableFuture<String> version(Member peer) {
        return send(
                peer,
                "version",
                Set.of(),
                _ -> CompletableFuture.completedFuture(ServerVersion.ETCD));
    }

    // The callers of the next three block or belong to the console, so they are not simulated.

    @Override
    public CompletableFuture<KvHash> hashKv(Member peer, long revision) {
        return unsupported();
    }

    @Override
    public CompletableFuture<V2StoreHash> hashV2(Member peer, long index) {
        return unsupported();
    }

    @Override
    public CompletableFuture<PeerProgress> progress(Member peer) {
        return unsupported();
    }

    @Override
    public void close() {
        closed = true;
        for (CompletableFuture<?> request : List.copyOf(pendingRequests)) {
            request.completeExceptionally(new IOException("the client is closed"));
        }
    }

    /** Checks that no lease waits for a former leader, which may never respond. */
    void afterTick(long leaderId) {
        for (LeaseRequest request : leaseRequests.values()) {
            if (request.leaderId == leaderId) {
                request.ticksUnderAnotherLeader = 0;
            } else if (++request.ticksUnderAnotherLeader > MAX_TICKS_UNDER_ANOTHER_LEADER) {
                throw cluster.recordViolation(
                        new InvariantViolationError(
                                "stale lease request: %s still waits for the former leader %x"
                                        .formatted(machine, request.leaderId)));
            }
        }
    }

    private <T> CompletableFuture<T> sendForLease(
            Member leader, String name, Function<Node, CompletableFuture<T>> handler) {
        CompletableFuture<T> future = send(leader, name, Set.of(), handler);
        leaseRequests.put(future, new LeaseRequest(leader.id()));
        future.whenComplete((_, _) -> leaseRequests.remove(future));
        return future;
    }

    /** Sends a request. Errors other than {@code passedErrors} arrive as an IOException. */
    private <T> CompletableFuture<T> send(
            Member peer,
            String name,
            Set<EtcdError> passedErrors,
            Function<Node, CompletableFuture<T>> handler) {
        if (closed) return CompletableFuture.failedFuture(new IOException("the client is closed"));
        if (machine instanceof CopyMachine) {
            return CompletableFuture.failedFuture(new IOException("not simulated for a copy"));
        }
        // A crash can strike in the middle of an event.
        if (!machine.isUp()) return new CompletableFuture<>();
        NodeIncarnation sender = machine.incarnation();
        SimulatedNetwork network = cluster.network();
        var future = new CompletableFuture<T>();
        pendingRequests.add(future);
        future.whenComplete((_, _) -> pendingRequests.remove(future));
        sender.executeAfter(
                timeout.toNanos(),
                name + " times out",
                () -> future.completeExceptionally(new IOException("timed out")));
        Runnable refuse = () -> future.completeExceptionally(new IOException("connection refused"));
        network.sendRequest(
                machine.id(),
                peer.id(),
                name,
                () -> sender.execute(name + " is refused", refuse),
                receiver ->
                        handler.apply(receiver.node())
                                .whenComplete((result, thrown) ->
                                        network.sendResponse(
                                                peer.id(),
                                                sender,
                                                name,
                                                () -> {
                                                    if (thrown == null) future.complete(result);
                                                    else {
                                                        future.completeExceptionally(
                                                                onWire(thrown, passedErrors));
                                                    }
                                                })));
        return future;
    }

    private Exception onWire(Throwable thrown, Set<EtcdError> passedErrors) {
        return switch (thrown instanceof CompletionException e ? e.getCause() : thrown) {
            case EtcdException e -> passedErrors.contains(e.error()) ? e : new IOException(e);
            case UnsupportedRequestException e -> e;
            case null, default ->
                    throw cluster.recordViolation(
                            new InvariantViolationError(
                                    "a peer request failed: " + thrown, thrown));
        };
    }

    private static <T> CompletableFuture<T> unsupported() {
        return CompletableFuture.failedFuture(new UnsupportedRequestException("not supported"));
    }
}
