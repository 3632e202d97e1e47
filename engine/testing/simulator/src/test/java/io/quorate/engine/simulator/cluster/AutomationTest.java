package io.quorate.engine.simulator.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.simulator.Simulation;
import io.quorate.engine.simulator.scenario.Scenario;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.util.HashSet;
import java.util.Set;
import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * Runs automatic membership under random faults. {@code -Dsimulator.automationSeeds=N} sets the
 * minimum number of seeds.
 */
class AutomationTest {
    private static final int SEEDS = Integer.getInteger("simulator.automationSeeds", 150);
    private static final int MAX_SEEDS = SEEDS + 2_000;
    private static final long EVENTS = 5_000;

    // Keep a strong reference, or the logger and its level could be garbage-collected.
    private static final Logger LOGGER = Logger.getLogger("io.quorate");

    @BeforeAll
    static void disableLogging() {
        LOGGER.setLevel(Level.OFF);
    }

    @Test
    @Tag("nightly")
    @Timeout(900)
    void invariantsHoldWithEveryFaultAtEveryStep() {
        Set<StepFault> uncovered = new HashSet<>(StepFault.all());
        int seeds = 0;
        int unattended = 0;
        long writes = 0;
        int rollbacks = 0;
        int moves = 0;
        while (seeds < SEEDS || !uncovered.isEmpty() && seeds < MAX_SEEDS) {
            var cluster = new SimulatedCluster(Scenario.AUTOMATION, ++seeds);
            try {
                writes += cluster.run(EVENTS).completedOperationCount();
            } catch (AssertionError e) {
                throw new AssertionError(
                        "replay with \"simulate %d %d AUTOMATION\": %s"
                                .formatted(seeds, EVENTS, e.getMessage()),
                        e);
            }
            uncovered.removeAll(cluster.deployment().nemesis().struck());
            rollbacks += cluster.deployment().nemesis().rollbackCount();
            moves += cluster.deployment().nemesis().moveCount();
            if (cluster.deployment().interventionCount() == 0) unattended++;
        }
        System.out.printf(
                "simulator: automation seeds 1..%d, %d without an operator, %,d writes, %d rollbacks, %d moves%n",
                seeds, unattended, writes, rollbacks, moves);
        assertTrue(rollbacks > seeds / 10 && moves > seeds / 10, "too few rollbacks or moves");
        assertEquals(Set.of(), uncovered, "faults that never struck");
        assertTrue(unattended > seeds / 3, "too few runs heal by themselves");
    }

    @Test
    void sameSeedGivesSameResult() {
        for (long seed = 1; seed <= 5; seed++) {
            assertEquals(
                    Simulation.run(Scenario.AUTOMATION, seed, EVENTS),
                    Simulation.run(Scenario.AUTOMATION, seed, EVENTS));
        }
    }
}
