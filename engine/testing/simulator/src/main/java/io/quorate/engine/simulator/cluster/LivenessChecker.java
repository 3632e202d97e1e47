package io.quorate.engine.simulator.cluster;

import static io.quorate.engine.node.witness.WitnessStatus.State.INACTIVE;
import static io.quorate.engine.node.witness.WitnessStatus.State.PROTECTED;

import io.quorate.engine.node.Node;
import io.quorate.engine.simulator.trace.InvariantViolationError;
import io.quorate.engine.state.model.Member;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Checks that a healthy quorum commits entries and expires leases within a bound, while one member
 * has a {@link GrayFailure} that does not end.
 */
final class LivenessChecker {
    private static final long SECOND = 1_000_000_000;

    /** Exceeds the duration of any fault of the {@link Nemesis}. */
    private static final long FAULT_NANOS = 7 * SECOND;

    /** Allows for detecting the fault, and for elections with split votes. */
    private static final long BOUND_NANOS = 15 * SECOND;

    /** Differs from the IDs of the lease workload. */
    private static final long LEASE_ID = Long.MAX_VALUE;

    private final SimulatedCluster cluster;

    LivenessChecker(SimulatedCluster cluster) {
        this.cluster = cluster;
    }

    /**
     * Injects a random fault into a cluster that has converged, usually into its leader, and checks
     * liveness. Does nothing unless the other voters are a quorum, if need be with a witness.
     *
     * @param faultsStoppedAt the simulated time at which the nemesis was stopped
     */
    void checkAfterRecovery(long faultsStoppedAt) {
        cluster.runningMachines().forEach(machine -> machine.incarnation().pauseInNextReadRound(0));
        cluster.runUntil(faultsStoppedAt + FAULT_NANOS - cluster.scheduler().now(), () -> false);
        Machine leader = cluster.leader();
        if (leader == null) return;
        List<Long> voterIds =
                leader.incarnation().node().state().membership().members().stream()
                        .filter(member -> !member.learner())
                        .map(Member::id)
                        .toList();
        List<Machine> followers =
                cluster.runningMachines().stream()
                        .filter(machine -> machine != leader && voterIds.contains(machine.id()))
                        .toList();
        if (voterIds.size() == 2 && followers.size() == 1 && usesWitness(leader)) {
            require(
                    BOUND_NANOS,
                    () ->
                            Stream.of(leader, followers.getFirst())
                                    .allMatch(
                                            voter -> SimulatedWitness.stateOf(voter) == PROTECTED),
                    "the witness did not protect the cluster");
            boolean hitsLeader = cluster.random().nextBoolean();
            check(
                    GrayFailure.random(cluster.random()),
                    hitsLeader ? leader : followers.getFirst(),
                    hitsLeader ? followers.getFirst() : leader);
        }
        if (followers.size() <= voterIds.size() / 2) return;
        Machine victim = cluster.random().nextInt(4) == 0 ? followers.getLast() : leader;
        check(GrayFailure.random(cluster.random()), victim, followers.getFirst());
    }

    private static boolean usesWitness(Machine machine) {
        return SimulatedWitness.stateOf(machine) != INACTIVE;
    }

    /** Injects a fault, and requires that a lease granted through a healthy member expires. */
    void check(GrayFailure fault, Machine victim, Machine healthy) {
        fault.inject(victim, 10 * BOUND_NANOS);
        String situation = "despite a healthy quorum and only %s on %s".formatted(fault, victim);
        Node node = healthy.incarnation().node();
        long ttlSeconds = node.leases().minTtl();
        CompletableFuture<?> grant =
                node.leases().grant(LEASE_ID, ttlSeconds, node.state().auth().root());
        healthy.incarnation().scheduleReadyLoops();
        require(
                BOUND_NANOS,
                () -> grant.state() == CompletableFuture.State.SUCCESS,
                "no entry was committed " + situation);
        require(
                ttlSeconds * SECOND + BOUND_NANOS,
                () -> node.state().leases().get(LEASE_ID).isEmpty(),
                "a lease did not expire " + situation);
    }

    /** Runs the cluster until a condition holds, and fails if that takes longer than a bound. */
    private void require(long boundNanos, BooleanSupplier condition, String violation) {
        if (!cluster.runUntil(boundNanos, condition)) {
            throw new InvariantViolationError(
                    "liveness: within %d s, %s:\n%s"
                            .formatted(boundNanos / SECOND, violation, cluster.describeMembers()));
        }
    }
}
