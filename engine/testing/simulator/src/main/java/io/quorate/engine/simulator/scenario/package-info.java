/**
 * The input and the result of a run: the {@link Scenario}, the {@link CrashPoint}s at which members
 * can be crashed, and the {@link SimulationResult}. All types are immutable.
 */
package io.quorate.engine.simulator.scenario;
