package io.quorate.engine.simulator.scenario;

import java.util.Map;

/**
 * What a run came to that broke no promise.
 *
 * @param events that happened
 * @param nanos simulated time
 * @param committed log entries
 * @param completed operations of clients that got an answer
 * @param indeterminate operations of clients that may have happened
 * @param rejected operations of clients that they were not allowed, or not as they called
 * @param authChanges changes of users and roles, and of whether auth is on
 * @param crashes how often a member restarted after a crash at each point
 * @param digest the same for two runs of one seed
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
