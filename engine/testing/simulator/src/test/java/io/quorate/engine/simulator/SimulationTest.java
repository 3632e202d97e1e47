package io.quorate.engine.simulator;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.simulator.scenario.SimulationResult;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.Random;
import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * Checks the invariants of simulated clusters under random faults. {@code -Dsimulator.seeds=N} sets
 * the number of seeds, and {@code -Dsimulator.seed=N} the first one.
 */
class SimulationTest {
    private static final int SEEDS = Integer.getInteger("simulator.seeds", 25);
    private static final long FIRST_SEED =
            Long.getLong("simulator.seed", new Random().nextLong() >>> 16);
    private static final long EVENTS = Long.getLong("simulator.events", 20_000);

    // Keep a strong reference, or the logger and its level could be garbage-collected.
    private static final Logger LOGGER = Logger.getLogger("io.quorate");

    @BeforeAll
    static void disableLogging() {
        LOGGER.setLevel(Level.OFF);
    }

    @Test
    @Tag("T2")
    @Tag("T3")
    @Tag("T12")
    @Tag("T15")
    @Tag("T20")
    @Tag("T24")
    @Tag("T31")
    void invariantsHoldForEverySeed() {
        long events = 0;
        long completedCount = 0;
        long rejectedCount = 0;
        long authChanges = 0;
        long start = System.nanoTime();
        for (long seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
            try {
                SimulationResult result = Simulation.run(seed, EVENTS);
                events += result.eventCount();
                completedCount += result.completedOperationCount();
                rejectedCount += result.rejectedOperationCount();
                authChanges += result.authChangeCount();
            } catch (AssertionError e) {
                throw new AssertionError(
                        "seed %d, %d events: %s".formatted(seed, EVENTS, e.getMessage()), e);
            }
        }
        double minutes = (System.nanoTime() - start) / 60e9;
        System.out.printf(
                "simulator: seeds %d..%d, %,d events, %,d completed and %,d rejected operations,"
                        + " %,d auth changes, %,.0f events per minute%n",
                FIRST_SEED,
                FIRST_SEED + SEEDS - 1,
                events,
                completedCount,
                rejectedCount,
                authChanges,
                events / minutes);
        assertTrue(events >= SEEDS * EVENTS);
        assertTrue(completedCount > 0, "no client operation completed");
        // A single run may have no users, or no rejected operation.
        assertTrue(
                SEEDS < 10 || rejectedCount > 0 && authChanges > 0,
                "the auth workload had no effect");
    }

    @Test
    void sameSeedGivesSameResult() {
        SimulationResult first = Simulation.run(FIRST_SEED, EVENTS);
        assertEquals(first, Simulation.run(FIRST_SEED, EVENTS));
        assertNotEquals(first.digest(), Simulation.run(FIRST_SEED + 1, EVENTS).digest());
    }
}
