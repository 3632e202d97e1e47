package io.quorate.engine.simulator.scenario;

import java.util.Map;

/**
 * The statistics of a run that violated no invariant.
 *
 * @param seed the seed of the run
 * @param eventCount the number of events
 * @param simulatedNanos the simulated time
 * @param committedEntryCount the number of committed log entries
 * @param completedOperationCount client operations that completed
 * @param indeterminateOperationCount client operations with an unknown outcome
 * @param rejectedOperationCount client operations that were rejected without effect
 * @param authChangeCount acknowledged changes to users, roles and the auth setting
 * @param crashCounts how often a member restarted after a crash at each point
 * @param digest a hash of all event times; equal for runs with the same seed
 */
public record SimulationResult(
        long seed,
        long eventCount,
        long simulatedNanos,
        long committedEntryCount,
        long completedOperationCount,
        long indeterminateOperationCount,
        long rejectedOperationCount,
        long authChangeCount,
        Map<CrashPoint, Integer> crashCounts,
        long digest) {}
