package io.quorate.engine.simulator.scenario;

import java.util.Map;

/**
 * The statistics of a run that violated no invariant.
 *
 * @param seed the seed of the run
 * @param events the number of events
 * @param nanos the simulated time
 * @param committed the number of committed log entries
 * @param completed client operations that completed
 * @param indeterminate client operations with an unknown outcome
 * @param rejected client operations that were rejected without effect
 * @param authChanges acknowledged changes to users, roles and the auth setting
 * @param crashes how often a member restarted after a crash at each point
 * @param digest a hash of all event times; equal for runs with the same seed
 */
public record SimulationResult(
        long seed,
        long events,
        long nanos,
        long committed,
        long completed,
        long indeterminate,
        long rejected,
        long authChanges,
        Map<CrashPoint, Integer> crashes,
        long digest) {}
