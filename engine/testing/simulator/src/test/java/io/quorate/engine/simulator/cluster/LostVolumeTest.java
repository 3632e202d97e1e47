package io.quorate.engine.simulator.cluster;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.simulator.scenario.Scenario;

import org.junit.jupiter.api.Test;

import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * Restarts members on empty disks, under random faults. {@code -Dsimulator.lostVolumeSeeds=N} sets
 * the number of seeds.
 */
class LostVolumeTest {
    private static final int SEEDS = Integer.getInteger("simulator.lostVolumeSeeds", 15);

    // Keep a strong reference, or the logger and its level could be garbage-collected.
    private static final Logger LOGGER = Logger.getLogger("io.quorate");

    @Test
    void onlyTheMemberWithoutItsDataExitsAndItNeverVotes() {
        LOGGER.setLevel(Level.OFF);
        int exits = 0;
        for (long seed = 1; seed <= SEEDS; seed++) {
            var cluster = new SimulatedCluster(Scenario.LOST_VOLUME, seed);
            try {
                cluster.run(20_000);
            } catch (AssertionError e) {
                throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
            }
            exits += cluster.nemesis().wrongVolumeExitCount();
        }
        System.out.printf("simulator: %d seeds, %d exits on an empty disk%n", SEEDS, exits);
        assertTrue(exits >= SEEDS / 3, "too few lost volumes: " + exits);
    }
}
