package io.quorate.engine.node.lease;

import static io.quorate.engine.node.testing.TestMember.errorOf;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.metrics.MetricRegistry;
import io.quorate.backend.memory.MemoryStorageProvider;
import io.quorate.engine.node.codec.CommandCodec;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.state.StateWriter;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.lease.Lease;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.tck.TestStorageEnv;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * Tests the checkpoints of leases on one thread. Raft is replaced by two queues, so the test
 * decides when each proposal is appended and applied.
 */
class LeaseCheckpointTest implements Lessor.Host {
    private static final long SECOND = Duration.ofSeconds(1).toNanos();

    private record Proposal(
            Command command, BooleanSupplier isCancelled, CompletableFuture<Result> future) {}

    private final StateWriter state =
            StateWriter.open(
                    new MemoryStorageProvider()
                            .openState(TestStorageEnv.forDirectory(Path.of("unused"))));
    private final Deque<Proposal> proposed = new ArrayDeque<>();
    private final Deque<Proposal> appended = new ArrayDeque<>();

    /** For each lease ID, the time until which its holder may rely on it. */
    private final Map<Long, Long> promises = new HashMap<>();

    private long now;
    private long term;
    private int checkpointCount;
    private boolean outOfSpace;
    private Lessor lessor;

    @AfterEach
    void close() {
        state.close();
    }

    @ParameterizedTest
    @CsvSource({"30, 15", "30, 3", "10, 2", "60, 10", "600, 20", "3600, 900"})
    void idleLeaseExpiresDespiteLeaderChanges(long ttl, long termSeconds) {
        elect(true);
        grant(7, ttl);
        while (state.leases().count() > 0) {
            assertTrue(now <= (2 * ttl + 10) * SECOND, "alive after " + now / SECOND + " s");
            run(termSeconds * SECOND);
            elect(true);
        }
    }

    @ParameterizedTest
    @CsvSource({"3", "10", "60", "600"})
    void leaseThatIsKeptAliveCausesNoWrites(long ttl) {
        elect(true);
        grant(7, ttl);
        for (int i = 0; i < 10; i++) {
            assertEquals(ttl, lessor.renew(7).getNow(0L));
            run(ttl * SECOND / 3);
        }
        assertEquals(0, checkpointCount);
    }

    @Test
    @Tag("SE-73")
    void checkpointsAreClearedWhileEtcdCanBeAMember() {
        elect(true);
        grant(7, 100);
        run(10 * SECOND);
        assertTrue(state.leases().get(7).orElseThrow().remainingTtl() > 0);

        elect(false);
        run(10 * SECOND);

        assertEquals(Optional.of(new Lease(7, 100, 0)), state.leases().get(7));
    }

    @Test
    void renewalNeedsNoWriteAfterTheDiskHasFilled() {
        elect(true);
        grant(7, 100);
        outOfSpace = true;
        run(50 * SECOND);
        assertEquals(100, lessor.renew(7).getNow(0L));
    }

    @Test
    void renewalThatWaitsForItsWriteFailsWhenTheMemberStops() {
        elect(true);
        grant(7, 100);
        run(10 * SECOND);
        CompletableFuture<Long> renewal = lessor.renew(7);

        lessor.stop();

        assertEquals(EtcdError.STOPPED, errorOf(renewal));
    }

    @Test
    void forcedStartGivesLeasesTheirGrantedTtl() {
        elect(true);
        grant(7, 100);
        run(10 * SECOND);

        state.apply(new Command.BeginRestore(), new LogPosition(appliedIndex() + 1, term));

        assertEquals(Optional.of(new Lease(7, 100, 0)), state.leases().get(7));
    }

    @Test
    void noLeaseEndsBeforeItsPromise() {
        long seed = Long.getLong("seed", 58);
        System.out.println("seed " + seed);
        var random = new Random(seed);
        elect(true);
        for (int step = 0; step < 300_000; step++) {
            long id = 1 + random.nextInt(2);
            int roll = random.nextInt(100);
            if (roll < 35) tick(random.nextLong(SECOND));
            else if (roll < 45) lessor.runOnce();
            else if (roll < 62) appendNext();
            else if (roll < 82) applyNext();
            else if (roll < 87) renew(id);
            else if (roll < 94) appendGrant(id, 3 + random.nextInt(30));
            else if (roll < 97) append(clientProposal(new Command.LeaseRevoke(id)));
            else if (roll < 98) rejectNext();
            else elect(true);
        }
        assertTrue(checkpointCount > 1000, checkpointCount + " checkpoints");
    }

    /** Starts a new leader, which lacks the entries that are not applied. */
    private void elect(boolean checkpointsWithEtcd) {
        if (lessor != null) lessor.stop();
        proposed.clear();
        appended.clear();
        var timing = new Lessor.Timing(SECOND, 7 * SECOND, checkpointsWithEtcd);
        lessor =
                new Lessor(
                        state,
                        this,
                        new LeaseMetrics(new MetricRegistry()),
                        () -> now,
                        timing,
                        failure -> {
                            throw new AssertionError(failure);
                        });
        lessor.promote(++term);
        lessor.runOnce();
        promises.forEach((id, end) -> {
            long left = state.leases().get(id).orElseThrow().effectiveTtl() * SECOND;
            assertTrue(now + left >= end, "lease " + id + " would end early in term " + term);
        });
    }

    private void grant(long id, long ttl) {
        appendGrant(id, ttl);
        applyNext();
    }

    private void appendGrant(long id, long ttl) {
        long start = now;
        Proposal grant = clientProposal(new Command.LeaseGrant(id, ttl));
        grant.future.thenRun(() -> promises.put(id, start + ttl * SECOND));
        append(grant);
    }

    private void renew(long id) {
        long start = now;
        Long promise = promises.get(id);
        // A revocation ends the promise, even if the renewal is acknowledged afterwards.
        lessor.renew(id)
                .thenAccept(ttl ->
                        promises.replace(
                                id,
                                promise,
                                Math.max(promise == null ? 0 : promise, start + ttl * SECOND)));
    }

    private void run(long nanos) {
        for (long end = now + nanos; now < end; ) {
            tick(SECOND / 10);
            while (!proposed.isEmpty()) appendNext();
            while (!appended.isEmpty()) applyNext();
        }
    }

    private void tick(long nanos) {
        now += nanos;
        lessor.tick();
        lessor.runOnce();
    }

    private static Proposal clientProposal(Command command) {
        return new Proposal(command, () -> false, new CompletableFuture<>());
    }

    private void rejectNext() {
        if (!proposed.isEmpty() && proposed.peek().command instanceof Command.LeaseCheckpoint) {
            proposed.remove().future.completeExceptionally(EtcdError.TIMEOUT.exception());
        }
    }

    private void appendNext() {
        Proposal proposal = proposed.poll();
        if (proposal != null && !proposal.isCancelled.getAsBoolean()) append(proposal);
    }

    private void append(Proposal proposal) {
        appended.add(proposal);
        byte[] data = CommandCodec.encode(1, proposal.command, Caller.ANONYMOUS);
        long index = appliedIndex() + appended.size();
        lessor.onAppended(List.of(new Entry(term, index, EntryType.NORMAL, data)));
    }

    private void applyNext() {
        Proposal proposal = appended.poll();
        if (proposal == null) return;
        try {
            Result result =
                    state.apply(proposal.command, new LogPosition(appliedIndex() + 1, term));
            if (proposal.command instanceof Command.LeaseCheckpoint) checkpointCount++;
            if (proposal.command instanceof Command.LeaseRevoke(var revoke)) {
                promises.remove(revoke.getID());
            }
            lessor.onApplied(proposal.command);
            proposal.future.complete(result);
        } catch (EtcdException e) {
            proposal.future.completeExceptionally(e);
        }
    }

    @Override
    public CompletableFuture<Result> propose(
            Command command, long proposalTerm, BooleanSupplier isCancelled) {
        if (command instanceof Command.LeaseRevoke(var revoke)) {
            assertTrue(promises.getOrDefault(revoke.getID(), now) <= now, "expired early");
        }
        proposed.add(new Proposal(command, isCancelled, new CompletableFuture<>()));
        return proposed.getLast().future;
    }

    @Override
    public boolean isOutOfSpace() {
        return outOfSpace;
    }

    @Override
    public CompletableFuture<Void> readBarrier() {
        return new CompletableFuture<>();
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
