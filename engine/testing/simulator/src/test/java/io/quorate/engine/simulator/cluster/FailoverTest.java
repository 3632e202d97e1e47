package io.quorate.engine.simulator.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.node.Node;
import io.quorate.engine.raft.protocol.MessageType;
import io.quorate.engine.state.command.Command;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

/**
 * Tests early elections (ADR 36) under scripted faults. {@code -Dsimulator.failoverSeeds=N} runs
 * the seeds 1 to N.
 */
class FailoverTest extends ScriptedClusterTest {
    private static final int SEEDS = Integer.getInteger("simulator.failoverSeeds", 10);

    /** Faults that come and go, and never cut a majority off from the leader in both directions. */
    private enum LinkFault {
        /** The links between the leader and a minority are rejected in both directions. */
        MINORITY_FLAPS,
        /** The same in one direction, with a transport that nevertheless reports the leader. */
        MINORITY_ONE_WAY,
        /** The links between the followers are rejected in both directions. */
        BETWEEN_FOLLOWERS
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 5})
    void requestsInFlightSucceedOnceAndSoonAfterTheLeaderExits(int members) {
        for (seed = 1; seed <= SEEDS; seed++) {
            start(members);
            long term = node(leader).cluster().term();
            long revision = node(leader).state().revision();
            List<CompletableFuture<?>> requests = new ArrayList<>();
            // The crash finds the requests at all stages, and the followers with different logs.
            for (int round = 0; round < 10; round++) {
                for (Machine follower : followers) {
                    requests.add(put(follower));
                    requests.add(node(follower).kv().readBarrier());
                }
                run(1);
            }
            leader.crash();
            cluster.network().reportDown(leader.id());
            followers.forEach(follower -> requests.add(put(follower)));
            await(250, () -> requests.stream().allMatch(CompletableFuture::isDone));
            requests.forEach(CompletableFuture::join);
            run(3_000);
            for (Machine follower : followers) {
                // Four survivors can split the vote, and then repeat it once.
                assertTrue(
                        node(follower).cluster().term() <= term + (members == 3 ? 1 : 2),
                        "seed " + seed);
                assertEquals(
                        revision + 11L * followers.size(),
                        node(follower).state().revision(),
                        "seed " + seed);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 5})
    void silentFailureTakesTheElectionTimeout(int members) {
        for (seed = 1; seed <= SEEDS; seed++) {
            start(members);
            leader.crash();
            CompletableFuture<?> write = put(followers.getFirst());
            run(700);
            assertFalse(write.isDone(), "seed " + seed);
            await(6_000, write::isDone);
            write.join();
        }
    }

    @ParameterizedTest
    @EnumSource
    @Tag("ci")
    void linkFaultsCauseNoMoreElectionsThanWithoutReports(LinkFault fault) {
        long withReports = 0;
        long withoutReports = 0;
        for (seed = 1; seed <= SEEDS; seed++) {
            withReports += countElections(fault, true);
            withoutReports += countElections(fault, false);
        }
        String result =
                "%s, seeds 1..%d: %d elections with reports, %d without"
                        .formatted(fault, SEEDS, withReports, withoutReports);
        System.out.println(result);
        assertTrue(withReports <= withoutReports, result);
    }

    /** Injects a fault ten times, with the same timing for a seed, and returns the new terms. */
    private long countElections(LinkFault fault, boolean reports) {
        start(seed % 2 == 0 ? 3 : 5);
        Random timing = new Random(seed);
        long firstTerm = node(leader).cluster().term();
        for (int flap = 0; flap < 10; flap++) {
            inject(fault, reports, timing.nextBoolean());
            run(10 + timing.nextInt(timing.nextBoolean() ? 300 : 2_500));
            cluster.network().heal();
            run(10 + timing.nextInt(500));
            awaitLeader();
        }
        return node(leader).cluster().term() - firstTerm;
    }

    private void inject(LinkFault fault, boolean reports, boolean towardsLeader) {
        List<Machine> minority = followers.subList(0, followers.size() / 2);
        switch (fault) {
            case MINORITY_FLAPS -> {
                for (Machine follower : minority) {
                    cut(leader, follower, reports);
                    cut(follower, leader, reports);
                }
            }
            case MINORITY_ONE_WAY -> {
                for (Machine follower : minority) {
                    if (towardsLeader) cut(follower, leader, reports);
                    else cut(leader, follower, reports);
                    if (reports) cluster.network().reportDown(follower.id(), leader.id());
                }
            }
            case BETWEEN_FOLLOWERS -> {
                for (Machine from : followers) {
                    for (Machine to : followers) if (from != to) cut(from, to, reports);
                }
            }
        }
    }

    /** The followers cannot tell this fault from an exit, but it is then no longer the leader's. */
    @ParameterizedTest
    @ValueSource(ints = {3, 5})
    void hostThatFlapsForAllPeersLosesLeadershipOnce(int members) {
        for (seed = 1; seed <= SEEDS; seed++) {
            start(members);
            long newTerm = 0;
            for (int flap = 0; flap < 10; flap++) {
                rejectLeader();
                run(300);
                cluster.network().heal();
                run(300);
                if (flap == 0) newTerm = node(leader).cluster().term();
            }
            assertNotEquals(leader, cluster.leader(), "seed " + seed);
            assertEquals(newTerm, node(leader).cluster().term(), "seed " + seed);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 5})
    void renewalsByALeaderBehindAFirewallAreHonored(int members) {
        for (seed = 1; seed <= SEEDS; seed++) {
            start(members);
            long ttlSeconds = node(leader).leases().minTtl();
            CompletableFuture<?> grant = node(leader).leases().grant(7, ttlSeconds);
            leader.incarnation().scheduleReadyLoops();
            await(1_000, grant::isDone);
            // Varies the time of the fault relative to the leader's quorum checks.
            run(new Random(seed).nextInt(1_000));
            long lastRenewal = 0;
            for (int round = 0; node(leader).cluster().leader() == leader.id(); round++) {
                if (round == 5) rejectLeader();
                long requestTime = cluster.scheduler().now();
                if (renewsWithin50Millis()) lastRenewal = requestTime;
            }
            assertTrue(lastRenewal > 0, "seed " + seed);
            await(10_000, () -> node(followers.getFirst()).state().leases().get(7).isEmpty());
            long lifetimeMillis = (cluster.scheduler().now() - lastRenewal) / MILLI;
            assertTrue(
                    lifetimeMillis >= ttlSeconds * 1_000,
                    "seed %d: expired %d ms after the last renewal"
                            .formatted(seed, lifetimeMillis));
        }
    }

    @Test
    void leaderWithoutAQuorumStopsAcknowledgingRenewals() {
        seed = 1;
        start(3);
        CompletableFuture<?> grant = node(leader).leases().grant(7, 60);
        leader.incarnation().scheduleReadyLoops();
        await(1_000, grant::isDone);
        assertTrue(renewsWithin50Millis());
        rejectLeader();
        run(200);
        assertEquals(leader.id(), node(leader).cluster().leader());
        assertFalse(renewsWithin50Millis());
    }

    /** The old leader has a fresh confirmation, and does not learn that it was deposed. */
    @ParameterizedTest
    @ValueSource(ints = {3, 5})
    void deposedLeaderDoesNotRenewALeaseThatItsSuccessorRevoked(int members) {
        for (seed = 1; seed <= SEEDS; seed++) {
            start(members);
            CompletableFuture<?> grant = node(leader).leases().grant(7, 60);
            leader.incarnation().scheduleReadyLoops();
            await(1_000, grant::isDone);
            assertTrue(renewsWithin50Millis(), "seed " + seed);
            rejectLeader();
            Machine follower = followers.get((int) (seed % followers.size()));
            CompletableFuture<?> revocation =
                    node(follower).kv().propose(new Command.LeaseRevoke(7));
            follower.incarnation().scheduleReadyLoops();
            await(600, revocation::isDone);
            revocation.join();
            assertEquals(leader.id(), node(leader).cluster().leader(), "seed " + seed);
            assertFalse(renewsWithin50Millis(), "seed " + seed);
        }
    }

    @ParameterizedTest(name = "{0} members, every {1} ms")
    @CsvSource({"3, 10", "3, 130", "3, 1010", "5, 230"})
    void renewalsDoNotWaitForAQuorum(int members, int intervalMillis) {
        seed = 1;
        start(members);
        CompletableFuture<?> grant = node(leader).leases().grant(7, 60);
        leader.incarnation().scheduleReadyLoops();
        await(1_000, grant::isDone);
        assertTrue(renewsWithin50Millis());
        for (int i = 0; i < 200; i++) {
            assertEquals(60, node(leader).leases().renew(7).getNow(0L), "renewal " + i);
            leader.incarnation().scheduleReadyLoops();
            run(intervalMillis);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void survivorsExpectALeaderThroughoutTheElection(boolean reported) {
        for (seed = 1; seed <= SEEDS; seed++) {
            start(3);
            long crashTime = cluster.scheduler().now();
            leader.crash();
            if (reported) cluster.network().reportDown(leader.id());
            // After a silent failure, the election itself may come later than is allowed for it.
            while (cluster.scheduler().now() - crashTime < 1_700 * MILLI) {
                for (Machine follower : followers) {
                    assertTrue(node(follower).cluster().expectsLeader(), "seed " + seed);
                }
                cluster.step();
            }
        }
    }

    @Test
    void membersWithoutAQuorumExpectNoLeaderAfterTwoElectionTimeouts() {
        for (seed = 1; seed <= SEEDS; seed++) {
            start(3);
            rejectLeader();
            followers.getLast().crash();
            Node follower = node(followers.getFirst());
            run(1_700);
            assertEquals(0, follower.cluster().leader(), "seed " + seed);
            assertTrue(follower.cluster().expectsLeader(), "seed " + seed);
            run(500);
            assertFalse(follower.cluster().expectsLeader(), "seed " + seed);
            assertFalse(node(leader).cluster().expectsLeader(), "seed " + seed);
        }
    }

    private boolean renewsWithin50Millis() {
        CompletableFuture<Long> renewal = node(leader).leases().renew(7);
        leader.incarnation().scheduleReadyLoops();
        run(50);
        return renewal.getNow(0L) > 0;
    }

    /** Without its term, a delayed first submission could be appended after the second. */
    @Test
    void eachSubmissionOfAProposalCarriesItsTerm() {
        seed = 1;
        start(3);
        long term = node(leader).cluster().term();
        List<Long> terms = new ArrayList<>();
        cluster.network()
                .setDropFilter(message -> {
                    if (message.type() != MessageType.PROP) return false;
                    terms.add(message.term());
                    return message.to() == leader.id();
                });
        List<CompletableFuture<?>> writes = new ArrayList<>();
        followers.forEach(follower -> writes.add(put(follower)));
        run(50);
        rejectLeader();
        await(500, () -> writes.stream().allMatch(CompletableFuture::isDone));
        writes.forEach(CompletableFuture::join);
        // The new leader does not forward its own proposal.
        assertEquals(List.of(term, term, term + 1), terms);
    }

    private void rejectLeader() {
        for (Machine follower : followers) {
            cut(leader, follower, true);
            cut(follower, leader, true);
        }
    }

    private void cut(Machine from, Machine to, boolean rejects) {
        if (rejects) cluster.network().reject(from.id(), to.id());
        else cluster.network().cut(from.id(), to.id());
    }
}
