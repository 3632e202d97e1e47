/**
 * Entry points of the deterministic simulator: {@link Simulation} for tests and {@link Simulate}
 * for the command line. A run depends only on its scenario, seed and event count.
 */
package io.quorate.engine.simulator;
