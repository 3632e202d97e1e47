/**
 * The durable content of a simulated Raft log. {@link StableStorage} decides what survives a power
 * failure; tests can back it with a real log implementation.
 */
package io.quorate.engine.simulator.storage;
