package io.quorate.engine.node.lease;

import static io.quorate.engine.node.testing.TestMember.bytes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.node.SimulatedStore;
import io.quorate.engine.state.StateWriter;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.compat.ClusterProtocol;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.spi.storage.LogPosition;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/** Tests the expiry of many leases. The test thread runs the lessor and completes its proposals. */
class MassExpiryTest implements Lessor.Host {
    private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(1);
    private static final Duration RETRY_DELAY = Duration.ofSeconds(7);
    private static final Duration SCAN_INTERVAL = Duration.ofMillis(500);
    private static final Duration TTL = Duration.ofSeconds(10);

    private final StateWriter state = StateWriter.open(new SimulatedStore());
    private final Queue<Proposal> inFlight = new ArrayDeque<>();
    private long nanos;
    private final Lessor lessor =
            new Lessor(
                    state,
                    this,
                    new LeaseMetrics(new MetricRegistry()),
                    () -> nanos,
                    new Lessor.Timing(ELECTION_TIMEOUT.toNanos(), RETRY_DELAY.toNanos(), false),
                    Assertions::fail);

    private record Proposal(Command command, long term, CompletableFuture<Result> future) {}

    @AfterEach
    void close() {
        state.close();
    }

    @Test
    @Tag("SE-71")
    @Tag("T27")
    void windowIsRefilledUntilAllLeasesAreRevokedInOneScan() {
        enterNativeMode();
        promote(1);
        grant(3000, 1);
        long revision = state.revision();

        advanceClock(TTL);
        assertEquals(256, inFlight.size());
        commit(10);
        assertEquals(256, inFlight.size());
        commitAll();

        assertEquals(0, leaseCount());
        assertEquals(revision + 3000, state.revision());
    }

    @Test
    @Tag("T27")
    void leasesWithManyKeysAreRevokedSixteenAtATime() {
        enterNativeMode();
        promote(1);
        grant(20, 100);

        advanceClock(TTL);

        assertEquals(16, inFlight.size());
    }

    @Test
    void failedRevocationsEndTheScanAndAreRetried() {
        enterNativeMode();
        promote(1);
        grant(300, 0);
        advanceClock(TTL);

        fail(1, EtcdError.TIMEOUT);
        commitAll();
        assertEquals(300 - 255, leaseCount());
        advanceClock(SCAN_INTERVAL);
        commitAll();
        assertEquals(1, leaseCount());
        advanceClock(RETRY_DELAY);
        commitAll();
        assertEquals(0, leaseCount());
    }

    @Test
    @Tag("T13")
    void scanEndsWithItsTerm() {
        enterNativeMode();
        promote(1);
        grant(2000, 0);
        advanceClock(TTL);

        lessor.demote();
        promote(2);
        fail(inFlight.size(), EtcdError.NOT_LEADER);
        assertTrue(inFlight.isEmpty());

        advanceClock(TTL.plus(ELECTION_TIMEOUT));
        assertEquals(256, inFlight.stream().filter(proposal -> proposal.term == 2).count());
        commitAll();
        assertEquals(0, leaseCount());
    }

    @Test
    @Tag("SE-71")
    void mixedClusterKeepsTheRateOfEtcd() {
        promote(1);
        grant(1200, 0);

        advanceClock(TTL);
        commitAll();
        assertEquals(700, leaseCount());
        advanceClock(SCAN_INTERVAL);
        commitAll();
        assertEquals(200, leaseCount());
    }

    @Test
    @Tag("SE-72")
    void newLeaderOfMixedClusterSpreadsExpiriesOverTime() {
        grant(3000, 0);

        promote(1);

        assertEquals(
                Map.of(11L, 750L, 12L, 750L, 13L, 750L, 14L, 750L),
                lessor.leaseIds().stream()
                        .map(id -> lessor.timeToLive(id).join().orElseThrow().remainingTtl())
                        .collect(Collectors.groupingBy(ttl -> ttl, Collectors.counting())));
    }

    private void enterNativeMode() {
        apply(new Command.ClusterVersion("3.7.0", OptionalInt.of(ClusterProtocol.NATIVE)));
    }

    private void promote(long term) {
        lessor.promote(term);
        lessor.runOnce();
    }

    private void grant(int leaseCount, int keysPerLease) {
        for (int id = 1; id <= leaseCount; id++) {
            apply(new Command.LeaseGrant(id, TTL.toSeconds()));
            for (int i = 0; i < keysPerLease; i++) {
                apply(new Command.Put(bytes(id + "/" + i), bytes("v"), id));
            }
        }
    }

    private int leaseCount() {
        return state.leases().all().size();
    }

    private void advanceClock(Duration duration) {
        nanos += duration.toNanos();
        lessor.tick();
        lessor.runOnce();
    }

    private void commit(int count) {
        for (int i = 0; i < count; i++) {
            Proposal proposal = inFlight.remove();
            proposal.future.complete(apply(proposal.command));
        }
        lessor.runOnce();
    }

    private void commitAll() {
        while (!inFlight.isEmpty()) commit(inFlight.size());
    }

    private void fail(int count, EtcdError error) {
        for (int i = 0; i < count; i++) {
            inFlight.remove().future.completeExceptionally(error.exception());
        }
        lessor.runOnce();
    }

    private Result apply(Command command) {
        Result result = state.apply(command, new LogPosition(appliedIndex() + 1, 1));
        lessor.onApplied(command);
        return result;
    }

    @Override
    public boolean isOutOfSpace() {
        return false;
    }

    @Override
    public CompletableFuture<Result> propose(
            Command command, long term, BooleanSupplier isCancelled) {
        var proposal = new Proposal(command, term, new CompletableFuture<>());
        inFlight.add(proposal);
        return proposal.future;
    }

    @Override
    public CompletableFuture<Void> readBarrier() {
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public CompletableFuture<Void> confirmLeader() {
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public long appliedIndex() {
        return state.applied().index();
    }
}
