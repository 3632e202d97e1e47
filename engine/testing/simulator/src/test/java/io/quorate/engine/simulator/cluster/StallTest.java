package io.quorate.engine.simulator.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.util.Objects.requireNonNull;

import io.quorate.engine.node.Node;
import io.quorate.engine.raft.protocol.MessageType;
import io.quorate.engine.state.command.Command;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * Tests stalled and slow members (ADR 42) under scripted faults. All times are simulated. {@code
 * -Dsimulator.stallSeeds=N} runs the seeds 1 to N.
 */
class StallTest {
    private static final int SEEDS = Integer.getInteger("simulator.stallSeeds", 4);
    private static final long MILLI = 1_000_000;
    private static final long FOREVER = 3_600_000 * MILLI;

    // Keep a strong reference, or the logger and its level could be garbage-collected.
    private static final Logger LOGGER = Logger.getLogger("io.quorate");

    private final List<CompletableFuture<?>> writes = new ArrayList<>();
    private SimulatedCluster cluster;
    private long seed;
    private long term;
    private Machine leader;
    private List<Machine> followers;

    @BeforeAll
    static void disableLogging() {
        LOGGER.setLevel(Level.OFF);
    }

    @ParameterizedTest
    @CsvSource({
        "STALLED_DISK, 1500, the Raft log is stalled",
        "BLOCKED_APPLY_LOOP, 2500, the apply loop is stalled",
        "BLOCKED_RAFT_LOOP, 5000, the Raft loop is stalled",
        "SLOW_DISK, 7000,"
    })
    @Tag("T20")
    void leaderIsReplacedAndForwardedWritesAreAppliedOnce(
            GrayFailure fault, long millis, String stallReason) {
        for (seed = 1; seed <= SEEDS; seed++) {
            start(seed % 2 == 0 ? 3 : 5);
            Machine follower = followers.getFirst();
            long revision = node(follower).state().revision();
            fault.inject(leader, 10_000 * MILLI);
            write(follower, millis);
            assertTrue(followers.contains(cluster.leader()), "seed " + seed);
            write(follower, 8_000 - millis);
            assertEquals(
                    Optional.ofNullable(stallReason),
                    node(leader).maintenance().stallReason(),
                    "seed " + seed);
            assertEquals(
                    Optional.empty(), node(follower).maintenance().stallReason(), "seed " + seed);
            awaitWrites();
            await(5_000, () -> node(leader).state().revision() >= revision + writes.size());
            run(300);
            assertEquals(revision + writes.size(), node(leader).state().revision(), "seed " + seed);
            assertEquals(
                    Optional.empty(), node(leader).maintenance().stallReason(), "seed " + seed);
        }
    }

    @Test
    void leaderWithAFullDiskIsReplacedButNotReportedAsStalled() {
        for (seed = 1; seed <= SEEDS; seed++) {
            start(3);
            leader.disk().simulateFull(FOREVER);
            write(followers.getFirst(), 1);
            await(1_500, () -> followers.contains(cluster.leader()));
            run(8_000);
            assertEquals(
                    Optional.empty(), node(leader).maintenance().stallReason(), "seed " + seed);
        }
    }

    /** The second follower cannot campaign, because the first one still hears the leader. */
    @Test
    void stalledLeaderIsReplacedEvenIfNothingIsCommitted() {
        for (seed = 1; seed <= SEEDS; seed++) {
            start(3);
            cluster.network().cut(leader.id(), followers.getLast().id());
            new LivenessChecker(cluster)
                    .check(GrayFailure.STALLED_DISK, leader, followers.getFirst());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void stalledMemberLeavesElectionsToHealthyOnes(boolean exitIsReported) {
        for (seed = 1; seed <= SEEDS; seed++) {
            start(3);
            Machine stalled = followers.get((int) seed % 2);
            GrayFailure.BLOCKED_APPLY_LOOP.inject(stalled, FOREVER);
            write(leader, 1);
            run(2_500);
            List<Long> candidates = new ArrayList<>();
            cluster.network()
                    .setDropFilter(message -> {
                        if (message.type() == MessageType.PRE_VOTE) candidates.add(message.from());
                        return false;
                    });
            leader.crash();
            if (exitIsReported) cluster.network().reportDown(leader.id());
            await(exitIsReported ? 250 : 2_500, () -> cluster.leader() != null);
            assertEquals(-1, candidates.indexOf(stalled.id()), "seed " + seed);
        }
    }

    @Test
    void stalledMemberWithTheLongestLogPassesItOn() {
        for (seed = 1; seed <= SEEDS; seed++) {
            start(3);
            Machine healthy = followers.getLast();
            GrayFailure.BLOCKED_APPLY_LOOP.inject(followers.getFirst(), FOREVER);
            cluster.network().cut(leader.id(), healthy.id());
            write(leader, 2_500);
            leader.crash();
            await(8_000, () -> cluster.leader() == healthy);
        }
    }

    @ParameterizedTest
    @CsvSource({"1, 1500", "3, 100", "3, 300", "3, 1500", "5, 200", "5, 1500"})
    void uniformlySlowDisksCauseNoElection(int members, long syncMillis) {
        for (seed = 1; seed <= SEEDS; seed++) {
            start(members);
            cluster.machines().forEach(each -> each.disk().slowDown(syncMillis * MILLI, FOREVER));
            // Alternates between continuous and single writes.
            for (int round = 0; round < 4; round++) {
                long revision = node(leader).state().revision();
                write(cluster.machines().getFirst(), round % 2 == 0 ? 8_000 : 1);
                run(4 * syncMillis);
                assertNotEquals(revision, node(leader).state().revision(), "seed " + seed);
                assertEquals(
                        Optional.empty(), node(leader).maintenance().stallReason(), "seed " + seed);
            }
            assertEquals(term, node(leader).cluster().term(), "seed " + seed);
        }
    }

    /** The leader's appends keep the slow log busy, which must not hold back other work. */
    @ParameterizedTest
    @CsvSource({"3, 200", "5, 500"})
    void followerWithASlowDiskForwardsWritesUnderContinuousLoad(int members, long syncMillis) {
        for (seed = 1; seed <= SEEDS; seed++) {
            start(members);
            Machine slow = followers.getFirst();
            slow.disk().slowDown(syncMillis * MILLI, FOREVER);
            write(leader, 1_000);
            write(slow, 1);
            CompletableFuture<?> forwarded = writes.getLast();
            write(leader, 6 * syncMillis);
            assertTrue(forwarded.isDone(), "seed " + seed);
            awaitWrites();
        }
    }

    @ParameterizedTest
    @CsvSource({"1500, 3000", "4000, 8000", "20000, 24000"})
    void longApplyOnAllMembersCausesNoElection(long followerMillis, long leaderMillis) {
        for (seed = 1; seed <= SEEDS; seed++) {
            start(3);
            GrayFailure.BLOCKED_APPLY_LOOP.inject(leader, leaderMillis * MILLI);
            followers.forEach(
                    each -> GrayFailure.BLOCKED_APPLY_LOOP.inject(each, followerMillis * MILLI));
            write(leader, 1);
            run(leaderMillis + 1_000);
            assertEquals(term, node(leader).cluster().term(), "seed " + seed);
        }
    }

    @Test
    void slownessThatFollowsTheLeaderMovesLeadershipOncePerMember() {
        seed = 1;
        start(3);
        for (int second = 0; second < 45; second++) {
            Machine current = cluster.leader();
            if (current != null) GrayFailure.SLOW_DISK.inject(current, 1_100 * MILLI);
            write(leader, 1_000);
        }
        long elections = node(leader).cluster().term() - term;
        assertTrue(elections == 2 || elections == 3, elections + " elections");
    }

    private void start(int members) {
        cluster = new SimulatedCluster(members, seed);
        cluster.machines().forEach(Machine::start);
        await(30_000, () -> cluster.machines().stream().allMatch(m -> node(m).ready().isDone()));
        run(2_000);
        leader = requireNonNull(cluster.leader());
        followers = cluster.machines().stream().filter(machine -> machine != leader).toList();
        term = node(leader).cluster().term();
        writes.clear();
    }

    private static Node node(Machine machine) {
        return machine.incarnation().node();
    }

    /** Writes through a member every 70 ms for the given time, and at least once. */
    private void write(Machine machine, long millis) {
        Command put = RegisterWorkload.putCommand(RegisterWorkload.bytes("key"), "value");
        for (long elapsed = 0; elapsed < millis; elapsed += 70) {
            writes.add(node(machine).kv().propose(put));
            machine.incarnation().scheduleReadyLoops();
            run(70);
        }
    }

    private void awaitWrites() {
        await(1_000, () -> writes.stream().allMatch(CompletableFuture::isDone));
        assertTrue(
                writes.stream().noneMatch(CompletableFuture::isCompletedExceptionally),
                "seed " + seed);
    }

    private void run(long millis) {
        var elapsed = new CompletableFuture<Void>();
        cluster.scheduler().schedule(millis * MILLI, () -> elapsed.complete(null));
        cluster.runUntil(FOREVER, elapsed::isDone);
    }

    private void await(long timeoutMillis, BooleanSupplier condition) {
        assertTrue(
                cluster.runUntil(timeoutMillis * MILLI, condition),
                () -> "seed %d: not within %d ms".formatted(seed, timeoutMillis));
    }
}
