package io.quorate.engine.node.lease;

import static io.quorate.engine.node.testing.TestMember.await;
import static io.quorate.engine.node.testing.TestMember.errorOf;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.metrics.MetricRegistry;
import io.quorate.backend.memory.MemoryStorageProvider;
import io.quorate.engine.node.peer.LeaseTimeToLive;
import io.quorate.engine.node.runtime.Workers;
import io.quorate.engine.state.StateWriter;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.tck.TestStorageEnv;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/**
 * Tests the lessors of two members. Raft is replaced by a fake in which both members apply each
 * command, and only the leader of the latest term can append.
 */
class LessorTest {
    private static final Lessor.Timing TIMING =
            new Lessor.Timing(
                    Duration.ofSeconds(1).toNanos(), Duration.ofSeconds(7).toNanos(), false);

    /** Starts just before the monotonic clock wraps around. */
    private final AtomicLong nanos = new AtomicLong(Long.MAX_VALUE - 1);

    private final Member memberA = new Member();
    private final Member memberB = new Member();
    private long index;
    private long term;
    private Member leader;

    @AfterEach
    void stop() throws InterruptedException {
        memberA.stop();
        memberB.stop();
    }

    @Test
    @Tag("T13")
    @Tag("SE-70")
    void deposedLeaderCannotRevokeLeaseRenewedByNewLeader() throws Exception {
        elect(memberA);
        grant(7, 10);
        advanceClock(Duration.ofSeconds(9));
        elect(memberB);
        advanceClock(Duration.ofSeconds(2));
        assertEquals(10, await(memberB.lessor.renew(7)));
        // The old leader resumes and finds the lease expired. It does not know that it was deposed.
        memberA.lessor.tick();
        assertEquals(new Proposal(new Command.LeaseRevoke(7), 1), memberA.takeRejectedProposal());
        assertTrue(memberB.state.leases().get(7).isPresent());
        assertEquals(
                Optional.of(new LeaseTimeToLive(7, 10, 10)), await(memberB.lessor.timeToLive(7)));
        // The old leader cannot renew the lease, because a quorum does not confirm its leadership.
        advanceClock(Duration.ofSeconds(1));
        CompletableFuture<Long> renewal = memberA.lessor.renew(7);
        assertFalse(renewal.isDone());
        memberA.lessor.demote();
        memberA.lessor.stop();
        memberA.quorumConfirmation.complete(null);
        assertEquals(EtcdError.STOPPED, errorOf(renewal));
    }

    @Test
    @Tag("T13")
    void deposedLeaderAcknowledgesRenewalsOnlyWhileItsConfirmationIsRecent() {
        elect(memberA);
        grant(7, 10);
        assertEquals(10, await(memberA.lessor.renew(7)));
        elect(memberB);
        advanceClock(Duration.ofMillis(200));
        assertEquals(10, await(memberA.lessor.renew(7)));
        assertEquals(
                Optional.of(new LeaseTimeToLive(7, 10, 10)), await(memberB.lessor.timeToLive(7)));
        advanceClock(Duration.ofMillis(1));
        CompletableFuture<Long> renewal = memberA.lessor.renew(7);
        assertFalse(renewal.isDone());
        memberA.lessor.demote();
        memberA.quorumConfirmation.complete(null);
        assertFalse(renewal.isDone(), "the quorum has confirmed another leader");
    }

    @Test
    @Tag("T13")
    @Tag("SE-72")
    void newLeaderNeverShortensRemainingTtl() {
        elect(memberA);
        grant(7, 10);
        advanceClock(Duration.ofSeconds(4));
        elect(memberB);
        assertEquals(
                Optional.of(new LeaseTimeToLive(7, 10, 11)), await(memberB.lessor.timeToLive(7)));
    }

    @Test
    @Tag("ER-46")
    void timeToLiveFailsIfLeadershipIsLostMeanwhile() {
        elect(memberA);
        grant(7, 10);
        memberA.lagging = true;
        CompletableFuture<Optional<LeaseTimeToLive>> timeToLive = memberA.lessor.timeToLive(7);
        memberA.lessor.demote();
        memberA.quorumConfirmation.complete(null);
        assertEquals(EtcdError.LEADER_CHANGED, errorOf(timeToLive));
    }

    @Test
    void renewalOnFollowerWaitsForLeadershipOrTimesOut() throws Exception {
        elect(memberA);
        grant(7, 10);
        CompletableFuture<Long> earlyRenewal = memberB.lessor.renew(7);
        CompletableFuture<Optional<LeaseTimeToLive>> timeToLiveFuture =
                memberB.lessor.timeToLive(7);
        assertFalse(earlyRenewal.isDone());
        elect(memberB);
        assertEquals(10, await(earlyRenewal));
        assertEquals(Optional.of(new LeaseTimeToLive(7, 10, 10)), await(timeToLiveFuture));
        memberA.lessor.demote();
        CompletableFuture<Long> lateRenewal = memberA.lessor.renew(7);
        advanceClock(Duration.ofSeconds(8));
        memberA.lessor.tick();
        assertEquals(EtcdError.TIMEOUT, errorOf(lateRenewal));
    }

    @Test
    void renewalWaitsAgainIfLeadershipIsLostWhileWaitersAreReleased() {
        elect(memberA);
        grant(7, 10);
        CompletableFuture<Void> demoted = memberB.lessor.renew(7).thenRun(memberB.lessor::demote);
        CompletableFuture<Long> renewal = memberB.lessor.renew(7);

        leader = memberB;
        memberB.lessor.promote(++term);
        await(demoted);
        advanceClock(Duration.ofSeconds(8));
        memberB.lessor.tick();

        assertEquals(EtcdError.TIMEOUT, errorOf(renewal));
    }

    /**
     * The lease grant may be committed but not yet applied, so the lease must not be reported as
     * missing before the read barrier completes.
     */
    @Test
    @Tag("SE-77")
    void renewalOfUnknownLeaseWaitsForReadBarrier() {
        elect(memberA);
        memberA.lagging = true;
        CompletableFuture<Long> earlyRenewal = memberA.lessor.renew(7);
        CompletableFuture<Long> unknownLeaseRenewal = memberA.lessor.renew(8);
        assertFalse(earlyRenewal.isDone());
        grant(7, 10);
        assertEquals(
                10, await(memberA.lessor.renew(7)), "renewing a known lease needs no read barrier");
        assertFalse(earlyRenewal.isDone());
        memberA.quorumConfirmation.complete(null);
        assertEquals(10, await(earlyRenewal));
        assertEquals(0, await(unknownLeaseRenewal));
    }

    @Test
    @Tag("SE-72")
    void reelectedLeaderRestartsTimersInNewTerm() throws Exception {
        elect(memberA);
        grant(7, 10);
        advanceClock(Duration.ofSeconds(9));
        elect(memberA);
        assertEquals(
                Optional.of(new LeaseTimeToLive(7, 10, 11)), await(memberA.lessor.timeToLive(7)));
        advanceClock(Duration.ofSeconds(11));
        memberA.lessor.tick();
        assertEquals(new Proposal(new Command.LeaseRevoke(7), 2), memberA.takeAcceptedProposal());
        assertTrue(memberA.state.leases().get(7).isEmpty());
        assertTrue(memberB.state.leases().get(7).isEmpty());
    }

    @Test
    @Tag("SE-76")
    void failedRevokeIsRetried() throws Exception {
        elect(memberA);
        grant(7, 10);
        memberA.injectedError = EtcdError.TOO_MANY_REQUESTS;
        advanceClock(Duration.ofSeconds(10));
        memberA.lessor.tick();
        memberA.takeRejectedProposal();
        // The renewal completes only after the revocation has been retried.
        advanceClock(Duration.ofSeconds(1));
        CompletableFuture<Long> renewal = memberA.lessor.renew(7);
        assertFalse(renewal.isDone());
        memberA.injectedError = null;
        Wait.until(() -> {
            advanceClock(Duration.ofSeconds(1));
            memberA.lessor.tick();
            return renewal.isDone();
        });
        assertEquals(0, await(renewal));
    }

    private void elect(Member member) {
        term++;
        leader = member;
        member.lessor.tick();
        member.lessor.promote(term);
        await(member.lessor.timeToLive(0));
    }

    private void grant(long id, long ttl) {
        leader.propose(new Command.LeaseGrant(id, ttl), term, () -> false).join();
        leader.acceptedProposals.clear();
    }

    private void advanceClock(Duration duration) {
        nanos.addAndGet(duration.toNanos());
    }

    private record Proposal(Command command, long term) {}

    private final class Member implements Lessor.Host {
        final StateWriter state =
                StateWriter.open(
                        new MemoryStorageProvider()
                                .openState(TestStorageEnv.forDirectory(Path.of("unused"))));
        final LinkedBlockingQueue<Proposal> rejectedProposals = new LinkedBlockingQueue<>();
        final LinkedBlockingQueue<Proposal> acceptedProposals = new LinkedBlockingQueue<>();
        final CompletableFuture<Void> quorumConfirmation = new CompletableFuture<>();
        final CompletableFuture<Throwable> failure = new CompletableFuture<>();
        final Lessor lessor =
                new Lessor(
                        state,
                        this,
                        new LeaseMetrics(new MetricRegistry()),
                        nanos::get,
                        TIMING,
                        failure::complete);
        final Workers.Worker worker = Workers.threads().start("lessor", lessor);
        volatile EtcdError injectedError;
        volatile boolean lagging;

        @Override
        public boolean isOutOfSpace() {
            return false;
        }

        @Override
        public CompletableFuture<Result> propose(
                Command command, long proposalTerm, BooleanSupplier isCancelled) {
            synchronized (LessorTest.this) {
                boolean isLeader = leader == this && term == proposalTerm;
                EtcdError error = isLeader ? injectedError : EtcdError.NOT_LEADER;
                if (error != null) {
                    rejectedProposals.add(new Proposal(command, proposalTerm));
                    return CompletableFuture.failedFuture(error.exception());
                }
                index++;
                try {
                    Result result = memberA.apply(command);
                    memberB.apply(command);
                    return CompletableFuture.completedFuture(result);
                } catch (EtcdException e) {
                    return CompletableFuture.failedFuture(e);
                } finally {
                    acceptedProposals.add(new Proposal(command, proposalTerm));
                }
            }
        }

        private Result apply(Command command) {
            Result result = state.apply(command, new LogPosition(index, term));
            lessor.onApplied(command);
            return result;
        }

        @Override
        public CompletableFuture<Void> readBarrier() {
            return leader == this && !lagging
                    ? CompletableFuture.completedFuture(null)
                    : quorumConfirmation;
        }

        @Override
        public CompletableFuture<Void> confirmLeader() {
            return leader == this ? CompletableFuture.completedFuture(null) : quorumConfirmation;
        }

        @Override
        public long appliedIndex() {
            return state.applied().index();
        }

        Proposal takeRejectedProposal() throws InterruptedException {
            return rejectedProposals.poll(60, TimeUnit.SECONDS);
        }

        Proposal takeAcceptedProposal() throws InterruptedException {
            return acceptedProposals.poll(60, TimeUnit.SECONDS);
        }

        void stop() throws InterruptedException {
            lessor.stop();
            worker.join();
            state.close();
            assertFalse(failure.isDone(), "the lessor failed");
        }
    }
}
