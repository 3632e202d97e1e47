/**
 * The simulated cluster. {@link SimulatedCluster} runs real members on one thread under an {@code
 * EventScheduler}, with workloads as clients, a {@link Nemesis} that injects faults, and an {@code
 * InvariantChecker}. With automatic membership, a {@code Deployment} creates the members instead.
 *
 * <p>All randomness comes from one seeded generator, so adding, removing or reordering a random
 * draw changes every run. Nothing here is thread-safe.
 */
package io.quorate.engine.simulator.cluster;
