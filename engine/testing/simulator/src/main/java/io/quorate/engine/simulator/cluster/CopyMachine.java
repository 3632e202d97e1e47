package io.quorate.engine.simulator.cluster;

import java.util.Optional;

/**
 * A host with a copy of a member's disk. It is not among the {@linkplain SimulatedCluster#machines
 * machines} of the cluster, and is reached only by those that dial its URL.
 */
final class CopyMachine extends Machine {
    private final InvariantChecker checker = new InvariantChecker();

    /**
     * Copies what a power failure would leave of the original's disk.
     *
     * @param name the name of the member, from which its peer URL is derived
     */
    CopyMachine(SimulatedCluster cluster, Machine original, String name) {
        super(cluster, name, original.id(), Optional.empty());
        copyDiskOf(original);
    }

    @Override
    InvariantChecker checker() {
        return checker;
    }

    @Override
    void openWatch(NodeIncarnation started) {
        // The watch workload assumes a single cluster.
    }
}
