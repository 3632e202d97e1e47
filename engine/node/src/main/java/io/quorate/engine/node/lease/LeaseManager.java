package io.quorate.engine.node.lease;

import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.node.peer.LeaseTimeToLive;
import io.quorate.engine.node.peer.PeerClient;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdError;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * The entry point for lease requests. A grant is an ordinary proposal, but only the leader knows
 * the remaining TTL. Requests from clients are routed to the current leader; requests from peers
 * are served only while this member is the leader. Thread-safe.
 *
 * <p>The methods of {@code Leases} and {@code PeerService} delegate here and document the possible
 * errors.
 */
public final class LeaseManager {
    /** In the response to a batch: the follower should retry this renewal. */
    private static final long RETRY = -1;

    /**
     * The limit for renewals in pending batches. Each takes about 25 times its size on the wire.
     */
    private static final int MAX_BATCHED_RENEWALS = 8 * PeerClient.MAX_BATCH_SIZE;

    private final Semaphore batchedRenewals = new Semaphore(MAX_BATCHED_RENEWALS);
    private final NodeConfig config;
    private final LongSupplier idGenerator;
    private final BiFunction<Command, Caller, CompletableFuture<Result>> proposer;
    private final Lessor lessor;
    private final Optional<LeaseForwarder> forwarder;
    private final BooleanSupplier isLeader;
    private final LongSupplier nanoTime;

    /**
     * Creates a manager.
     *
     * @param idGenerator generates lease IDs when the caller gives none; the sign bit is cleared
     * @param proposer proposes a command on behalf of a caller
     * @param forwarder routes requests to the leader; empty for a standalone member
     * @param isLeader whether this member is the leader
     */
    public LeaseManager(
            NodeConfig config,
            LongSupplier idGenerator,
            BiFunction<Command, Caller, CompletableFuture<Result>> proposer,
            Lessor lessor,
            Optional<LeaseForwarder> forwarder,
            BooleanSupplier isLeader,
            LongSupplier nanoTime) {
        this.config = config;
        this.idGenerator = idGenerator;
        this.proposer = proposer;
        this.lessor = lessor;
        this.forwarder = forwarder;
        this.isLeader = isLeader;
        this.nanoTime = nanoTime;
    }

    /** Grants a lease, generating an ID if {@code id} is 0 and raising the TTL to the minimum. */
    public CompletableFuture<Result> grant(long id, long ttlSeconds, Caller caller) {
        return proposer.apply(newGrant(id, ttlSeconds), caller);
    }

    /** Returns the command that {@link #grant} proposes. */
    public Command.LeaseGrant newGrant(long id, long ttlSeconds) {
        long leaseId = id;
        while (leaseId == 0) {
            leaseId = idGenerator.getAsLong() & Long.MAX_VALUE;
        }
        long ttl = Math.max(ttlSeconds, config.minLeaseTtl());
        return new Command.LeaseGrant(leaseId, ttl);
    }

    /** Renews a lease on the current leader. */
    public CompletableFuture<Long> renew(long id) {
        return forwarder
                .map(leaseForwarder -> leaseForwarder.renew(id))
                .orElseGet(() -> lessor.renew(id));
    }

    /** Queries the time to live of a lease on the current leader. */
    public CompletableFuture<Optional<LeaseTimeToLive>> timeToLive(long id) {
        return forwarder
                .map(leaseForwarder -> leaseForwarder.timeToLive(id))
                .orElseGet(() -> lessor.timeToLive(id));
    }

    /** Returns the IDs of all leases. */
    public List<Long> leaseIds() {
        return lessor.leaseIds();
    }

    /** Serves a renewal that a follower has forwarded. */
    public CompletableFuture<Long> renewAsLeader(long id) {
        return requireLeader().thenCompose(ignored -> lessor.renew(id, forwardedRequestDeadline()));
    }

    /** Serves a batch of renewals that a follower has forwarded. */
    public CompletableFuture<long[]> renewAllAsLeader(long[] leaseIds) {
        if (!batchedRenewals.tryAcquire(leaseIds.length)) {
            return CompletableFuture.failedFuture(EtcdError.OVERLOADED.exception());
        }
        return requireLeader()
                .thenCompose(ignored -> {
                    long deadline = forwardedRequestDeadline();
                    List<CompletableFuture<Long>> ttls =
                            Arrays.stream(leaseIds)
                                    .mapToObj(id -> renewOrDefer(id, deadline))
                                    .toList();
                    return CompletableFuture.allOf(ttls.toArray(CompletableFuture<?>[]::new))
                            .thenApply(all ->
                                    ttls.stream().mapToLong(CompletableFuture::join).toArray());
                })
                .whenComplete((ttls, thrown) -> batchedRenewals.release(leaseIds.length));
    }

    /**
     * Renews one lease of a batch, or yields {@link #RETRY}. A batch holds the renewals of many
     * clients, so a single lease must neither fail the batch nor make it wait for a write.
     */
    private CompletableFuture<Long> renewOrDefer(long id, long deadline) {
        if (lessor.isAwaitingRevocation(id)) return CompletableFuture.completedFuture(RETRY);
        CompletableFuture<Long> ttl = lessor.renew(id, deadline).exceptionally(failure -> RETRY);
        return !ttl.isDone() && lessor.isClearingCheckpoint(id)
                ? CompletableFuture.completedFuture(RETRY)
                : ttl;
    }

    /** Serves a time-to-live query that a follower has forwarded. */
    public CompletableFuture<Optional<LeaseTimeToLive>> timeToLiveAsLeader(long id) {
        return requireLeader()
                .thenCompose(ignored -> lessor.timeToLive(id, forwardedRequestDeadline()));
    }

    private CompletableFuture<Void> requireLeader() {
        return isLeader.getAsBoolean()
                ? CompletableFuture.completedFuture(null)
                : CompletableFuture.failedFuture(EtcdError.NOT_LEADER.exception());
    }

    /**
     * Returns a short deadline, so that a follower does not wait on a deposed leader and retries
     * with the new one.
     */
    private long forwardedRequestDeadline() {
        return nanoTime.getAsLong() + config.electionTimeout().toNanos();
    }

    /** Called at each Raft tick. */
    public void tick() {
        lessor.tick();
        forwarder.ifPresent(LeaseForwarder::tick);
    }

    /** Fails the pending requests with STOPPED. */
    public void stop() {
        lessor.stop();
        forwarder.ifPresent(LeaseForwarder::stop);
    }
}
