package io.quorate.engine.simulator;

import io.quorate.engine.simulator.cluster.SimulatedCluster;
import io.quorate.engine.simulator.scenario.Scenario;
import io.quorate.engine.simulator.scenario.SimulationResult;
import io.quorate.engine.simulator.trace.InvariantViolationError;

import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * The command line of the simulator: {@code SEED|FIRST..LAST [EVENTS [SCENARIO]]}. Runs each seed
 * for the given number of events in the given {@link Scenario}, and prints the last events if an
 * invariant is violated.
 */
public final class Simulate {
    private static final long DEFAULT_EVENTS = 20_000;
    private static final int TRACE_LINES = 150;
    // Keep a strong reference, or the logger and its level could be garbage-collected.
    private static final Logger LOGGER = Logger.getLogger("io.quorate");

    private Simulate() {}

    /** Runs the seeds. Exits with status 1 on a violation and 2 on a usage error. */
    public static void main(String[] args) {
        if (args.length < 1 || args.length > 3) {
            System.err.println("usage: simulate SEED|FIRST..LAST [EVENTS [SCENARIO]]");
            System.exit(2);
        }
        LOGGER.setLevel(Level.OFF);
        String[] seeds = args[0].split("\\.\\.");
        long firstSeed = Long.parseLong(seeds[0]);
        long lastSeed = Long.parseLong(seeds[seeds.length - 1]);
        long events = args.length > 1 ? Long.parseLong(args[1]) : DEFAULT_EVENTS;
        Scenario scenario = args.length > 2 ? Scenario.valueOf(args[2]) : Scenario.GENERAL;
        System.exit(runSeeds(scenario, firstSeed, lastSeed, events));
    }

    private static int runSeeds(Scenario scenario, long firstSeed, long lastSeed, long events) {
        long startNanos = System.nanoTime();
        long totalEvents = 0;
        for (long seed = firstSeed; seed <= lastSeed; seed++) {
            SimulatedCluster cluster = new SimulatedCluster(scenario, seed);
            try {
                SimulationResult result = cluster.run(events);
                totalEvents += result.eventCount();
                if (lastSeed - firstSeed < 100 || (seed - firstSeed) % 100 == 99) {
                    System.out.println(result);
                }
            } catch (InvariantViolationError violation) {
                System.out.println(cluster.settings());
                System.out.println(
                        cluster.trace().formatRecent(firstSeed == lastSeed ? 4000 : TRACE_LINES));
                System.out.print(cluster.trace().formatNotes());
                violation.printStackTrace(System.out);
                System.out.printf("seed %d: %s%n", seed, violation.getMessage());
                System.out.printf("replay it with: simulate %d %d %s%n", seed, events, scenario);
                return 1;
            }
        }
        double minutes = (System.nanoTime() - startNanos) / 60e9;
        System.out.printf(
                "%d seeds, %,d events, %,.0f events per minute%n",
                lastSeed - firstSeed + 1, totalEvents, totalEvents / minutes);
        return 0;
    }
}
