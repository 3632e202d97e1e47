package io.quorate.engine.node;

import static io.quorate.engine.node.testing.TestMember.await;
import static io.quorate.engine.node.testing.TestMember.bytes;
import static io.quorate.engine.node.testing.TestMember.errorOf;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.proto.LeaseCheckpoint;
import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.node.peer.LeaseTimeToLive;
import io.quorate.engine.node.peer.PeerClient;
import io.quorate.engine.node.testing.TestMember;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.lease.Lease;
import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.random.RandomGenerator;

/** Tests leases on a single member with a manual clock. */
class LeaseExpiryTest {
    private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(1);
    private static final RandomGenerator DURABLE_ONLY = () -> 0;
    private static final Duration SCAN_INTERVAL = Duration.ofMillis(500);

    private SimulatedLog log = new SimulatedLog();
    private SimulatedStore store = new SimulatedStore();
    private TestMember member = new TestMember(log, store).awaitLessor();

    @AfterEach
    void stop() {
        store.release();
        log.release();
        member.close();
        member.assertNoFailure();
    }

    @Test
    @Tag("LE-02")
    @Tag("LE-04")
    void grantGeneratesIdAndEnforcesMinimumTtl() {
        for (long requestedTtl : new long[] {1, 0, -5}) {
            Result.LeaseGrant grantResult = grant(0, requestedTtl);
            assertTrue(grantResult.id() > 0);
            assertEquals(2, grantResult.ttl());
        }
        assertEquals(3, grant(77, 3).ttl());
        assertNotEquals(grant(0, 5).id(), grant(0, 5).id());
    }

    @Test
    @Tag("SE-70")
    @Tag("SE-71")
    void expiredLeaseIsRevokedThroughTheLog() {
        grant(7, 10);
        put("k", 7);
        long committedIndexBefore = member.node.cluster().committedIndex();
        member.advanceClock(Duration.ofMillis(9_900));
        await(member.node.kv().readBarrier());
        assertTrue(member.node.state().leases().get(7).isPresent());
        member.advanceClock(SCAN_INTERVAL);
        awaitCondition(() -> member.node.state().leases().get(7).isEmpty());
        assertEquals(null, member.get("k"));
        assertTrue(member.node.cluster().committedIndex() > committedIndexBefore);
        awaitCondition(() -> hasMetricLine("etcd_debugging_server_lease_expired_total 1"));
    }

    @Test
    @Tag("LE-07")
    @Tag("LE-10")
    @Tag("SE-82")
    void renewalResetsTtlAndRemainingTtlIsRoundedDown() {
        grant(7, 10);
        member.advanceClock(Duration.ofMillis(6_300));
        assertEquals(
                Optional.of(new LeaseTimeToLive(7, 10, 3)),
                await(member.node.leases().timeToLive(7)));
        assertEquals(10, await(member.node.leases().renew(7)));
        assertEquals(
                Optional.of(new LeaseTimeToLive(7, 10, 10)),
                await(member.node.leases().timeToLive(7)));
        member.advanceClock(Duration.ofMillis(9_900));
        await(member.node.kv().readBarrier());
        assertTrue(member.node.state().leases().get(7).isPresent());
        assertEquals(0, await(member.node.leases().renew(8)));
        assertEquals(Optional.empty(), await(member.node.leases().timeToLive(8)));
    }

    @Test
    @Tag("SE-76")
    void lateRenewalWaitsForRevokeAndReturnsZero() {
        grant(7, 10);
        log.stall();
        member.advanceClock(Duration.ofSeconds(11));
        CompletableFuture<Long> lateRenewal = member.node.leases().renew(7);
        assertFalse(lateRenewal.isDone());
        assertEquals(
                Optional.of(new LeaseTimeToLive(7, 10, 0)),
                await(member.node.leases().timeToLive(7)));
        log.release();
        assertEquals(0, await(lateRenewal));
    }

    @Test
    void completedBatchesDoNotCountTowardTheLimit() {
        grant(7, 60);
        long[] ids = new long[PeerClient.MAX_BATCH_SIZE];
        Arrays.fill(ids, 7);
        for (int batch = 0; batch < 10; batch++) assertEquals(60, renewAll(ids)[0]);
    }

    private long[] renewAll(long... ids) {
        return await(member.node.api().peerService().renewAll(ids));
    }

    @Test
    void batchRenewalDoesNotWaitUntilCheckpointIsCleared() {
        grant(7, 60);
        member.advanceClock(Duration.ofSeconds(10));
        awaitCondition(() -> member.node.state().leases().get(7).orElseThrow().remainingTtl() > 0);
        grant(8, 60);
        log.stall();
        assertArrayEquals(new long[] {-1, 60}, renewAll(7, 8));
        log.release();
        Wait.until(() -> renewAll(7)[0] == 60);
        assertEquals(Optional.of(new Lease(7, 60, 0)), member.node.state().leases().get(7));
    }

    @Test
    void batchRenewalDoesNotWaitForRevocationOfExpiredLease() {
        grant(7, 10);
        grant(8, 60);
        await(member.node.leases().renew(8));
        log.stall();
        member.advanceClock(Duration.ofSeconds(11));
        assertArrayEquals(new long[] {-1, 60}, renewAll(7, 8));
        log.release();
        awaitCondition(() -> member.node.state().leases().get(7).isEmpty());
        assertEquals(0, await(member.node.leases().renew(7)));
        assertArrayEquals(new long[] {0, 60}, renewAll(7, 8));
    }

    @Test
    @Tag("SE-72")
    @Tag("SE-73")
    @Tag("SE-75")
    void newLeaderGrantsFullTtlPlusElectionTimeoutWithoutCheckpoint() {
        grant(7, 10);
        member.advanceClockWithoutTick(Duration.ofSeconds(9));
        restart(TestMember.CONFIG);
        assertEquals(
                Optional.of(new LeaseTimeToLive(7, 10, 11)),
                await(member.node.leases().timeToLive(7)));
        member.advanceClock(Duration.ofSeconds(10).plus(ELECTION_TIMEOUT));
        awaitCondition(() -> member.node.state().leases().get(7).isEmpty());
    }

    @Test
    @Tag("SE-74")
    @Tag("LE-15")
    @Tag("T13")
    void checkpointPreservesRemainingTtlUntilRenewal() {
        grant(7, 1000);
        member.advanceClock(Duration.ofSeconds(400));
        awaitCondition(() ->
                member.node.state().leases().get(7).equals(Optional.of(new Lease(7, 1000, 600))));
        restart(TestMember.CONFIG);
        assertEquals(
                Optional.of(new LeaseTimeToLive(7, 1000, 601)),
                await(member.node.leases().timeToLive(7)));
        assertEquals(1000, await(member.node.leases().renew(7)));
        assertEquals(Optional.of(new Lease(7, 1000, 0)), member.node.state().leases().get(7));
        restart(TestMember.CONFIG);
        assertEquals(
                Optional.of(new LeaseTimeToLive(7, 1000, 1001)),
                await(member.node.leases().timeToLive(7)));
    }

    @Test
    void checkpointIsNotAppendedBehindRevocationInTheSameRound() {
        grant(7, 10);
        log.stall();
        var blocker = member.node.kv().propose(new Command.Put(bytes("k"), bytes("v"), 0));
        member.awaitRaftLoop();
        long term = member.node.cluster().term();
        var revocation = member.node.propose(new Command.LeaseRevoke(7), term);
        var secondGrant = member.node.propose(new Command.LeaseGrant(7, 1000), term);
        var stale = LeaseCheckpoint.newBuilder().setID(7).setRemainingTTL(3).build();
        var checkpoint = member.node.propose(new Command.LeaseCheckpoint(List.of(stale)), term);
        member.awaitRaftLoop();

        log.release();

        await(CompletableFuture.allOf(blocker, revocation, secondGrant));
        assertEquals(EtcdError.CANCELED, errorOf(checkpoint));
        assertEquals(Optional.of(new Lease(7, 1000, 0)), member.node.state().leases().get(7));
    }

    @Test
    @Tag("T13")
    void termBoundProposalIsRejectedInOtherTerms() {
        grant(7, 10);
        long term = member.node.cluster().term();
        var revoke = new Command.LeaseRevoke(7);
        assertEquals(EtcdError.NOT_LEADER, errorOf(member.node.propose(revoke, term - 1)));
        assertEquals(EtcdError.NOT_LEADER, errorOf(member.node.propose(revoke, term + 1)));
        assertTrue(member.node.state().leases().get(7).isPresent());
        await(member.node.propose(revoke, term));
    }

    @Test
    @Tag("LE-12")
    void leasesAreListedByRemainingTtl() {
        grant(1, 30);
        grant(2, 10);
        grant(3, 20);
        assertEquals(List.of(2L, 3L, 1L), member.node.leases().ids());
        member.advanceClock(Duration.ofSeconds(5));
        await(member.node.leases().renew(2));
        assertEquals(List.of(2L, 3L, 1L), member.node.leases().ids());
        await(member.node.leases().renew(1));
        member.advanceClock(Duration.ofSeconds(9));
        await(member.node.leases().renew(2));
        assertEquals(List.of(3L, 2L, 1L), member.node.leases().ids());
    }

    @Test
    @Tag("SE-71")
    void simultaneousExpiriesAreRevokedInOneScanDespiteNoSpaceAlarm() {
        Wait.until(() -> !member.node.state().protocol().isEtcdCompatible());
        List<CompletableFuture<Result>> grants = new ArrayList<>();
        for (int id = 1; id <= 1200; id++) grants.add(member.node.leases().grant(id, 10));
        grants.forEach(TestMember::await);
        await(member.node.kv().propose(new Command.RaiseAlarm(new Alarm(1, Alarm.NOSPACE))));
        member.advanceClock(Duration.ofSeconds(10));
        // The clock does not advance here, so no further scan starts.
        Wait.until(() -> member.node.state().leases().all().isEmpty());
    }

    @Test
    @Tag("SE-24")
    @Tag("SE-77")
    @Tag("ER-52")
    void leaseRequestsTimeOutAfterOneSecondOfSlowApply() {
        grant(7, 10);
        store.stall();
        var blockedWrite = member.put("k", "v");
        Wait.until(() ->
                member.node.cluster().committedIndex() != member.node.cluster().appliedIndex());
        var timeToLive = member.node.leases().timeToLive(7);
        member.awaitRaftLoop();
        var renewal = member.node.leases().renew(8);
        member.awaitRaftLoop();
        CompletableFuture<Void> read = member.node.kv().readBarrier();
        member.awaitRaftLoop();
        assertEquals(
                10,
                await(member.node.leases().renew(7)),
                "renewing a known lease needs no read barrier");
        assertFalse(timeToLive.isDone() || renewal.isDone());
        member.advanceClock(Duration.ofSeconds(1));
        assertEquals(EtcdError.TIMEOUT_WAIT_APPLIED, errorOf(timeToLive));
        assertEquals(EtcdError.TIMEOUT_WAIT_APPLIED, errorOf(renewal));
        assertFalse(read.isDone(), "an ordinary read waits for the full request timeout");
        store.release();
        await(read);
        await(blockedWrite);
        assertEquals(0, await(member.node.leases().renew(8)));
    }

    /** A follower could apply and acknowledge the revocation while this member is stalled. */
    @Test
    @Tag("SE-77")
    void renewalWaitsForCommittedRevocationOfItsOwnLeaseOnly() {
        grant(7, 10);
        grant(8, 10);
        long revision = member.node.state().revision();
        store.stall();
        var blockedWrite = member.put("k", "v");
        Wait.until(() -> member.node.state().revision() > revision);
        long revocationIndex = member.node.cluster().committedIndex() + 1;
        var revocation = member.node.kv().propose(new Command.LeaseRevoke(7));
        Wait.until(() -> member.node.cluster().committedIndex() >= revocationIndex);
        CompletableFuture<Long> renewal = member.node.leases().renew(7);
        assertEquals(10, await(member.node.leases().renew(8)));
        assertFalse(renewal.isDone());
        store.release();
        assertEquals(0, await(renewal));
        await(blockedWrite);
        await(revocation);
    }

    @Test
    void renewalFailsWithStoppedOnShutdown() {
        grant(7, 10);
        log.stall();
        member.advanceClock(Duration.ofSeconds(11));
        CompletableFuture<Long> lateRenewal = member.node.leases().renew(7);
        log.release();
        member.close();
        // Either the revocation or the shutdown came first.
        if (lateRenewal.isCompletedExceptionally()) {
            assertEquals(EtcdError.STOPPED, errorOf(lateRenewal));
        } else {
            assertEquals(0, await(lateRenewal));
        }
        assertEquals(EtcdError.STOPPED, errorOf(member.node.leases().renew(7)));
        assertEquals(EtcdError.STOPPED, errorOf(member.node.leases().timeToLive(7)));
    }

    @Test
    @Tag("ME-32")
    void updatesLeaseMetrics() {
        grant(7, 10);
        grant(8, 10);
        await(member.node.leases().renew(7));
        await(member.node.kv().propose(new Command.LeaseRevoke(8)));
        assertTrue(hasMetricLine("etcd_debugging_lease_granted_total 2"));
        assertTrue(hasMetricLine("etcd_debugging_lease_renewed_total 1"));
        assertTrue(hasMetricLine("etcd_debugging_lease_revoked_total 1"));
        assertTrue(hasMetricLine("etcd_debugging_server_lease_expired_total 0"));
        assertTrue(hasMetricLine("etcd_debugging_lease_ttl_total_bucket{le=\"8\"} 0"));
        assertTrue(hasMetricLine("etcd_debugging_lease_ttl_total_bucket{le=\"16\"} 2"));
    }

    private void restart(NodeConfig config) {
        member.close();
        log = log.copyAfterCrash(DURABLE_ONLY);
        store = store.copyAfterCrash(DURABLE_ONLY);
        member = new TestMember(config, log, store).awaitLessor();
    }

    private Result.LeaseGrant grant(long id, long ttl) {
        return (Result.LeaseGrant) await(member.node.leases().grant(id, ttl));
    }

    private void put(String key, long lease) {
        await(member.node.kv().propose(new Command.Put(bytes(key), bytes("v"), lease)));
    }

    private boolean hasMetricLine(String line) {
        return member.metricsText().lines().anyMatch(line::equals);
    }

    /**
     * Waits for a condition. Advances the clock only if that takes long, so that operations that
     * timed out after a clock jump are retried.
     */
    private void awaitCondition(Callable<Boolean> condition) {
        Wait.until(() -> {
            if (Wait.holdsWithin(Duration.ofSeconds(2), condition)) return true;
            member.advanceClock(SCAN_INTERVAL);
            return false;
        });
    }
}
