package io.quorate.engine.simulator;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.engine.simulator.cluster.CrashInjector;
import io.quorate.engine.simulator.scenario.CrashPoint;
import io.quorate.engine.simulator.scenario.Scenario;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * Crashes members at every step of join, promotion, removal and snapshot install. {@code
 * -Dsimulator.membershipSeeds=N} runs at least N seeds, and {@code -Dsimulator.seed=N} sets the
 * first.
 */
@Tag("ci")
class CrashPointIT {
    private static final int MIN_SEEDS = Integer.getInteger("simulator.membershipSeeds", 25);
    private static final int MAX_SEEDS = Math.max(MIN_SEEDS, 5_000);
    private static final long FIRST_SEED = Long.getLong("simulator.seed", 1);
    private static final long EVENTS = Long.getLong("simulator.events", 20_000);

    // Keep a strong reference, or the logger and its level could be garbage-collected.
    private static final Logger LOGGER = Logger.getLogger("io.quorate");

    @BeforeAll
    static void disableLogging() {
        LOGGER.setLevel(Level.OFF);
    }

    @Test
    @Tag("nightly")
    @Timeout(900)
    void invariantsHoldAfterACrashAtEveryPoint() {
        Map<CrashPoint, Integer> crashes = new HashMap<>();
        int seeds = 0;
        for (long seed = FIRST_SEED; seed < FIRST_SEED + MAX_SEEDS; seed++) {
            // Beyond the minimum, run only the seeds that target a point not reached yet.
            if (seeds >= MIN_SEEDS && crashes.containsKey(CrashInjector.targetPointForSeed(seed))) {
                continue;
            }
            seeds++;
            try {
                Simulation.run(Scenario.MEMBERSHIP, seed, EVENTS)
                        .crashCounts()
                        .forEach((point, count) -> crashes.merge(point, count, Integer::sum));
            } catch (AssertionError e) {
                throw new AssertionError(
                        "simulate %d %d MEMBERSHIP: %s".formatted(seed, EVENTS, e.getMessage()), e);
            }
        }
        System.out.printf(
                "crash points: %d seeds from %d, %,d crashes at %d points%n",
                seeds,
                FIRST_SEED,
                crashes.values().stream().mapToInt(count -> count).sum(),
                crashes.size());
        assertEquals(List.of(), unreachedPoints(crashes), "crash points that no seed has reached");
    }

    @Test
    void sameSeedGivesTheSameRun() {
        assertEquals(
                Simulation.run(Scenario.MEMBERSHIP, FIRST_SEED, EVENTS),
                Simulation.run(Scenario.MEMBERSHIP, FIRST_SEED, EVENTS));
    }

    private static List<CrashPoint> unreachedPoints(Map<CrashPoint, Integer> crashes) {
        return CrashPoint.all().stream().filter(point -> !crashes.containsKey(point)).toList();
    }
}
