package io.quorate.engine.simulator.cluster;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.simulator.scenario.Scenario;

import org.junit.jupiter.api.Test;

import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * Changes the cluster protocol version under random faults. {@code -Dsimulator.protocolSeeds=N}
 * sets the number of seeds.
 */
class ProtocolChangeTest {
    private static final int SEEDS = Integer.getInteger("simulator.protocolSeeds", 20);

    // Keep a strong reference, or the logger and its level could be garbage-collected.
    private static final Logger LOGGER = Logger.getLogger("io.quorate");

    @Test
    void invariantsHoldWhileTheVersionChanges() {
        LOGGER.setLevel(Level.OFF);
        int returns = 0;
        for (long seed = 1; seed <= SEEDS; seed++) {
            var cluster = new SimulatedCluster(Scenario.PROTOCOL, seed);
            try {
                cluster.run(20_000);
            } catch (AssertionError e) {
                throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
            }
            returns += cluster.checker().returnsToEtcdProtocol();
        }
        System.out.printf(
                "simulator: %d seeds, %d returns to protocol version 0%n", SEEDS, returns);
        assertTrue(returns >= SEEDS / 2, "too few changes of the protocol version: " + returns);
    }
}
