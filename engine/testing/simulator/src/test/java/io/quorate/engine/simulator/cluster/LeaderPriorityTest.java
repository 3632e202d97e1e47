package io.quorate.engine.simulator.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;

/**
 * Tests leader priority (ADR 47). All times are simulated. {@code -Dsimulator.prioritySeeds=N} runs
 * the seeds 1 to N.
 */
class LeaderPriorityTest extends ScriptedClusterTest {
    private static final int SEEDS = Integer.getInteger("simulator.prioritySeeds", 8);
    private static final long FOREVER = 3_600_000 * MILLI;

    /** In descending order of priority. */
    private List<Machine> ranking;

    @Test
    void leadershipSettlesOnTheHighestHealthyPriority() {
        for (seed = 1; seed <= SEEDS; seed++) {
            startWithPriorities(seed % 3 == 0 ? 5 : 3);
            GrayFailure.values()[(int) seed % GrayFailure.values().length].inject(
                    ranking.getFirst(), FOREVER);
            write(50);
            assertEquals(ranking.get(1), cluster.leader(), "seed " + seed);
            long term = term();
            write(40);
            assertEquals(term, term(), "seed " + seed);
        }
    }

    @Test
    @Tag("ci")
    void preferredMemberWithASlowDiskLeadsOncePerHoldDown() {
        seed = 1;
        startWithPriorities(3);
        long term = term();
        // Fast enough to keep up as a follower.
        ranking.getFirst().disk().slowDown(300 * MILLI, FOREVER);
        int terms = 0;
        for (int second = 0; second < 400; second++) {
            write(1);
            if (cluster.leader() == ranking.getFirst() && term() > term) {
                term = term();
                terms++;
                assertTrue(second > 300, "it leads again after " + second + " s");
            }
        }
        assertTrue(terms <= 1, terms + " terms");
        assertEquals(ranking.get(1), cluster.leader());
    }

    @Test
    void priorityDelaysNoElectionAndReturnsAfterThirtyTimeouts() {
        for (seed = 1; seed <= SEEDS; seed++) {
            startWithPriorities(3);
            // Only the lowest priority has the whole log.
            ranking.get(1).crash();
            write(1);
            ranking.getFirst().crash();
            ranking.get(1).start();
            await(5_000, () -> cluster.leader() == ranking.getLast());
            ranking.getFirst().start();
            write(27);
            assertEquals(ranking.getLast(), cluster.leader(), "seed " + seed);
            write(40);
            assertEquals(ranking.getFirst(), cluster.leader(), "seed " + seed);
        }
    }

    @Test
    void memberThatReachesNoQuorumIsNotPreferred() {
        seed = 1;
        startWithPriorities(5);
        Machine preferred = ranking.getFirst();
        node(preferred).cluster().moveLeader(ranking.get(1).id());
        write(1);
        for (Machine other : ranking.subList(2, 5)) {
            cluster.network().cut(preferred.id(), other.id());
        }
        long term = term();
        write(70);
        assertEquals(term, term());
    }

    private void startWithPriorities(int members) {
        cluster = new SimulatedCluster(members, seed);
        ranking = new ArrayList<>(cluster.machines());
        Collections.shuffle(ranking, new Random(seed));
        for (int i = 0; i < members; i++) ranking.get(i).leaderPriority = 20 * (members - 1 - i);
        cluster.machines().forEach(Machine::start);
        await(80_000, () -> cluster.leader() == ranking.getFirst());
        run(2_000);
    }

    private long term() {
        return node(ranking.getLast()).cluster().term();
    }

    /** Writes through the member with the lowest priority, five times per second. */
    private void write(int seconds) {
        for (int i = 0; i < 5 * seconds; i++) {
            put(ranking.getLast());
            run(200);
        }
    }
}
