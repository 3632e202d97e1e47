package io.quorate.engine.node.leases;

import io.quorate.engine.node.LeaseTime;
import io.quorate.engine.node.NodeConfig;
import io.quorate.engine.state.Caller;
import io.quorate.engine.state.Command;
import io.quorate.engine.state.EtcdError;
import io.quorate.engine.state.Result;
import io.quorate.engine.state.StateMachine;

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
public final class Leases {
    /** In the response to a batch: the follower should retry this renewal. */
    private static final long RETRY = -1;

    private final NodeConfig config;
    private final StateMachine state;
    private final LongSupplier ids;
    private final BiFunction<Command, Caller, CompletableFuture<Result>> proposer;
    private final Lessor lessor;
    private final Optional<LeaseQuestions> questions;
    private final BooleanSupplier leading;
    private final LongSupplier nanoTime;

    /**
     * @param ids of leases whose callers name none; the sign does not count
     * @param proposer as {@link io.quorate.engine.node.Node#propose(Command, Caller)}
     * @param questions to the leader of the moment; empty for a cluster of one without a network
     * @param leading whether this member leads
     */
    public Leases(
            NodeConfig config,
            StateMachine state,
            LongSupplier ids,
            BiFunction<Command, Caller, CompletableFuture<Result>> proposer,
            Lessor lessor,
            Optional<LeaseQuestions> questions,
            BooleanSupplier leading,
            LongSupplier nanoTime) {
        this.config = config;
        this.state = state;
        this.ids = ids;
        this.proposer = proposer;
        this.lessor = lessor;
        this.questions = questions;
        this.leading = leading;
        this.nanoTime = nanoTime;
    }

    /** As {@link io.quorate.engine.node.Node#grantLease(long, long, Caller)}. */
    public CompletableFuture<Result> grant(long id, long ttlSeconds, Caller caller) {
        long picked = id;
        while (picked == 0) {
            picked = ids.getAsLong() & Long.MAX_VALUE;
        }
        long ttl = Math.max(ttlSeconds, config.leaseTtlMin());
        return proposer.apply(new Command.LeaseGrant(picked, ttl), caller);
    }

    /** As {@link io.quorate.engine.node.Node#renewLease}. */
    public CompletableFuture<Long> renew(long id) {
        return questions.map(leader -> leader.renew(id)).orElseGet(() -> lessor.renew(id));
    }

    /** As {@link io.quorate.engine.node.Node#leaseTimeToLive}. */
    public CompletableFuture<Optional<LeaseTime>> timeToLive(long id) {
        return questions
                .map(leader -> leader.timeToLive(id))
                .orElseGet(() -> lessor.timeToLive(id));
    }

    /** As {@link io.quorate.engine.node.Node#leases}. */
    public List<Long> ids() {
        return lessor.ids();
    }

    /** As {@link io.quorate.engine.node.Node#answerLeaseRenewal}. */
    public CompletableFuture<byte[]> answerRenewal(byte[] request) {
        long id = LeaseMessages.renewed(request);
        return asLeader()
                .thenCompose(leads -> lessor.renew(id, giveUp()))
                .thenApply(ttl -> {
                    if (ttl == 0) {
                        throw EtcdError.LEASE_NOT_FOUND.exception();
                    }
                    return LeaseMessages.renewalAnswer(id, ttl);
                });
    }

    /** As {@link io.quorate.engine.node.Node#renewLeaseBatch}. */
    public CompletableFuture<byte[]> renewBatch(byte[] request) {
        long[] batch = LeaseMessages.batchIds(request);
        return asLeader()
                .thenCompose(leads -> {
                    long giveUp = giveUp();
                    List<CompletableFuture<Long>> ttls =
                            Arrays.stream(batch).mapToObj(id -> renewOrDefer(id, giveUp)).toList();
                    return CompletableFuture.allOf(ttls.toArray(CompletableFuture<?>[]::new))
                            .thenApply(all ->
                                    ttls.stream().mapToLong(CompletableFuture::join).toArray());
                })
                .thenApply(LeaseMessages::batch);
    }

    /** A batch mixes clients, so one lease must neither fail it nor make it wait for a revoke. */
    private CompletableFuture<Long> renewOrDefer(long id, long giveUp) {
        return lessor.awaitsRevoke(id)
                ? CompletableFuture.completedFuture(RETRY)
                : lessor.renew(id, giveUp).exceptionally(failure -> RETRY);
    }

    /** As {@link io.quorate.engine.node.Node#answerLeaseTime}. */
    public CompletableFuture<byte[]> answerTimeToLive(byte[] request) {
        LeaseMessages.Question asked = LeaseMessages.asked(request);
        return asLeader()
                .thenCompose(leads -> lessor.timeToLive(asked.id(), giveUp()))
                .thenApply(time ->
                        LeaseMessages.answer(
                                time.orElseThrow(EtcdError.LEASE_NOT_FOUND::exception),
                                asked.keys() ? state.leaseKeys(asked.id()) : List.of()));
    }

    private CompletableFuture<Void> asLeader() {
        return leading.getAsBoolean()
                ? CompletableFuture.completedFuture(null)
                : CompletableFuture.failedFuture(EtcdError.NOT_LEADER.exception());
    }

    /** A member that leads no more is not to be waited for: its callers find the next one. */
    private long giveUp() {
        return nanoTime.getAsLong() + config.electionTimeout().toNanos();
    }

    /** A tick of raft's clock. */
    public void tick() {
        lessor.tick();
        questions.ifPresent(LeaseQuestions::tick);
    }

    /** The member ends; callers that wait get STOPPED. */
    public void stop() {
        lessor.stop();
        questions.ifPresent(LeaseQuestions::stop);
    }
}
