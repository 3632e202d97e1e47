package io.quorate.engine.node.lease;

import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.state.StateMachine;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdError;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Leases as this member's callers and the other members see them. A grant is a proposal; how long a
 * lease still lives only the leader knows: a caller is answered by whichever member leads, another
 * member only while this one does. Any thread.
 */
public final class LeaseManager {
    /** In the response to a batch: the follower should retry this renewal. */
    private static final long RETRY = -1;

    private final NodeConfig config;
    private final StateMachine state;
    private final LongSupplier ids;
    private final BiFunction<Command, Caller, CompletableFuture<Result>> proposer;
    private final Lessor lessor;
    private final Optional<LeaseForwarder> forwarder;
    private final BooleanSupplier isLeader;
    private final LongSupplier nanoTime;

    /**
     * @param ids of leases whose callers name none; the sign does not count
     * @param proposer as {@link io.quorate.engine.node.Node#propose(Command, Caller)}
     * @param forwarder to the leader of the moment; empty for a cluster of one without a network
     * @param isLeader whether this member leads
     */
    public LeaseManager(
            NodeConfig config,
            StateMachine state,
            LongSupplier ids,
            BiFunction<Command, Caller, CompletableFuture<Result>> proposer,
            Lessor lessor,
            Optional<LeaseForwarder> forwarder,
            BooleanSupplier isLeader,
            LongSupplier nanoTime) {
        this.config = config;
        this.state = state;
        this.ids = ids;
        this.proposer = proposer;
        this.lessor = lessor;
        this.forwarder = forwarder;
        this.isLeader = isLeader;
        this.nanoTime = nanoTime;
    }

    /** As {@link io.quorate.engine.node.Node#grantLease(long, long, Caller)}. */
    public CompletableFuture<Result> grant(long id, long ttlSeconds, Caller caller) {
        long leaseId = id;
        while (leaseId == 0) {
            leaseId = ids.getAsLong() & Long.MAX_VALUE;
        }
        long ttl = Math.max(ttlSeconds, config.minLeaseTtl());
        return proposer.apply(new Command.LeaseGrant(leaseId, ttl), caller);
    }

    /** As {@link io.quorate.engine.node.Node#renewLease}. */
    public CompletableFuture<Long> renew(long id) {
        return forwarder.map(leader -> leader.renew(id)).orElseGet(() -> lessor.renew(id));
    }

    /** As {@link io.quorate.engine.node.Node#leaseTimeToLive}. */
    public CompletableFuture<Optional<LeaseTimeToLive>> timeToLive(long id) {
        return forwarder
                .map(leader -> leader.timeToLive(id))
                .orElseGet(() -> lessor.timeToLive(id));
    }

    /** As {@link io.quorate.engine.node.Node#leases}. */
    public List<Long> ids() {
        return lessor.ids();
    }

    /** As {@link io.quorate.engine.node.Node#handleLeaseRenewal}. */
    public CompletableFuture<byte[]> handleRenewal(byte[] request) {
        long id = LeaseMessageCodec.decodeRenewRequest(request);
        return requireLeader()
                .thenCompose(ignored -> lessor.renew(id, forwardedDeadline()))
                .thenApply(ttl -> {
                    if (ttl == 0) {
                        throw EtcdError.LEASE_NOT_FOUND.exception();
                    }
                    return LeaseMessageCodec.encodeRenewResponse(id, ttl);
                });
    }

    /** As {@link io.quorate.engine.node.Node#renewLeaseBatch}. */
    public CompletableFuture<byte[]> renewBatch(byte[] request) {
        long[] batch = LeaseMessageCodec.decodeBatchRequest(request);
        return requireLeader()
                .thenCompose(ignored -> {
                    long deadline = forwardedDeadline();
                    List<CompletableFuture<Long>> ttls =
                            Arrays.stream(batch)
                                    .mapToObj(id -> renewOrDefer(id, deadline))
                                    .toList();
                    return CompletableFuture.allOf(ttls.toArray(CompletableFuture<?>[]::new))
                            .thenApply(all ->
                                    ttls.stream().mapToLong(CompletableFuture::join).toArray());
                })
                .thenApply(LeaseMessageCodec::encodeBatch);
    }

    /** A batch mixes clients, so one lease must neither fail it nor make it wait for a revoke. */
    private CompletableFuture<Long> renewOrDefer(long id, long deadline) {
        return lessor.awaitsRevoke(id)
                ? CompletableFuture.completedFuture(RETRY)
                : lessor.renew(id, deadline).exceptionally(failure -> RETRY);
    }

    /** As {@link io.quorate.engine.node.Node#handleLeaseTimeToLive}. */
    public CompletableFuture<byte[]> handleTimeToLive(byte[] request) {
        LeaseMessageCodec.TimeToLiveRequest query =
                LeaseMessageCodec.decodeTimeToLiveRequest(request);
        return requireLeader()
                .thenCompose(ignored -> lessor.timeToLive(query.id(), forwardedDeadline()))
                .thenApply(time ->
                        LeaseMessageCodec.encodeTimeToLiveResponse(
                                time.orElseThrow(EtcdError.LEASE_NOT_FOUND::exception),
                                query.keys() ? state.leaseKeys(query.id()) : List.of()));
    }

    private CompletableFuture<Void> requireLeader() {
        return isLeader.getAsBoolean()
                ? CompletableFuture.completedFuture(null)
                : CompletableFuture.failedFuture(EtcdError.NOT_LEADER.exception());
    }

    /** A member that leads no more is not to be waited for: its callers find the next one. */
    private long forwardedDeadline() {
        return nanoTime.getAsLong() + config.electionTimeout().toNanos();
    }

    /** A tick of raft's clock. */
    public void tick() {
        lessor.tick();
        forwarder.ifPresent(LeaseForwarder::tick);
    }

    /** The member ends; callers that wait get STOPPED. */
    public void stop() {
        lessor.stop();
        forwarder.ifPresent(LeaseForwarder::stop);
    }
}
