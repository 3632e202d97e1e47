package io.quorate.engine.simulator;

import io.quorate.engine.simulator.cluster.SimulatedCluster;
import io.quorate.engine.simulator.scenario.Scenario;
import io.quorate.engine.simulator.scenario.SimulationResult;

/** Runs simulated clusters. Each run depends only on its scenario, seed and number of events. */
public final class Simulation {
    private Simulation() {}

    /**
     * Runs the given number of events with faults, then stops the faults and waits for the cluster
     * to recover.
     *
     * @throws AssertionError if an invariant is violated
     */
    public static SimulationResult run(long seed, long events) {
        return run(Scenario.GENERAL, seed, events);
    }

    /**
     * Runs one seed of a scenario.
     *
     * @throws AssertionError if an invariant is violated
     */
    public static SimulationResult run(Scenario scenario, long seed, long events) {
        return new SimulatedCluster(scenario, seed).run(events);
    }
}
