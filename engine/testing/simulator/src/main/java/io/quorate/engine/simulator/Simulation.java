package io.quorate.engine.simulator;

import io.quorate.engine.simulator.cluster.SimulatedCluster;
import io.quorate.engine.simulator.scenario.Scenario;
import io.quorate.engine.simulator.scenario.SimulationResult;

/** Runs of a simulated cluster; each depends on its seed and the number of events alone. */
public final class Simulation {
    private Simulation() {}

    /**
     * A cluster under so many events of trouble, which is then left to get well.
     *
     * @throws AssertionError when it broke a promise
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
