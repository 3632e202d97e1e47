package io.quorate.engine.simulator.cluster;

import static io.quorate.engine.node.witness.WitnessStatus.State.PROTECTED;
import static io.quorate.engine.node.witness.WitnessStatus.State.UNPROTECTED;
import static io.quorate.engine.node.witness.WitnessStatus.State.WAITING;
import static io.quorate.engine.simulator.cluster.SimulatedWitness.stateOf;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.simulator.Simulation;
import io.quorate.engine.simulator.scenario.Scenario;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.stream.Stream;

/**
 * Runs copies of members beside their originals (ADR 51). {@code -Dsimulator.copySeeds=N} sets the
 * number of seeds.
 */
class CopyTest extends ScriptedClusterTest {
    private static final int SEEDS =
            Integer.getInteger("simulator.copySeeds", 2 * CopyRun.Layout.values().length);

    @Test
    void copyNeitherStopsNorChangesAnyLayout() {
        for (seed = 1; seed <= SEEDS; seed++) {
            assertDoesNotThrow(() -> Simulation.run(Scenario.COPY, seed, 0), "seed " + seed);
        }
    }

    @Test
    void copiesAtOtherUrlsLeaveTheWitnessAlone() {
        startPair(1);
        long writes = cluster.witness().orElseThrow().writeCount();
        List<CopyMachine> copies = startIsolatedCopies(cluster.machines(), "copy-of-");
        run(10_000);

        assertEquals(writes, cluster.witness().orElseThrow().writeCount());
        for (Machine copy : copies) {
            assertEquals(WAITING, stateOf(copy));
            assertReason("it may be a copy", copy);
        }
        assertFailsOver();
    }

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3, 4})
    void copyWithTheSameUrlLosesTheWitnessForGood(long newSeed) {
        startPair(newSeed);
        startIsolatedCopies(seed % 2 == 0 ? List.of(leader) : followers, "");
        run(30_000);

        assertEquals(
                List.of(PROTECTED, PROTECTED),
                List.of(stateOf(leader), stateOf(followers.getFirst())));
        assertFailsOver();
    }

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3, 4})
    void pairIsNotProtectedWhileItsCloneUsesTheWitness(long newSeed) {
        startPair(newSeed);
        List<CopyMachine> copies = startIsolatedCopies(cluster.machines(), "");
        run(10_000);
        for (int i = 0; i < 100; i++) {
            if (seed > 2) Stream.of(leader, copies.getFirst()).forEach(CopyTest::put);
            run(400);
            for (Machine original : cluster.machines()) {
                assertEquals(UNPROTECTED, stateOf(original));
                assertReason("a copy of this cluster writes to the same witness", original);
            }
        }

        copies.forEach(Machine::crash);
        awaitProtected();
        assertFailsOver();
    }

    private void startPair(long newSeed) {
        seed = newSeed;
        start(SimulatedCluster.withWitness(seed));
        awaitProtected();
    }

    private void awaitProtected() {
        await(20_000, () -> cluster.machines().stream().allMatch(m -> stateOf(m) == PROTECTED));
    }

    private List<CopyMachine> startIsolatedCopies(List<Machine> originals, String prefix) {
        cluster.network().isolateCopies();
        var copies =
                originals.stream()
                        .map(m -> new CopyMachine(cluster, m, prefix + m.name()))
                        .toList();
        copies.forEach(Machine::start);
        return copies;
    }

    private void assertFailsOver() {
        leader.crash();
        await(2_000, () -> cluster.leader() == followers.getFirst());
    }

    private static void assertReason(String expected, Machine machine) {
        String reason = node(machine).cluster().witnessStatus().orElseThrow().description();
        assertTrue(reason.contains(expected), reason);
    }
}
