package io.quorate.engine.simulator.scenario;

/** The kind of cluster and faults to simulate. The seed determines the remaining settings. */
public enum Scenario {
    /** All faults, with weights drawn from the seed. */
    GENERAL,
    /** Frequent membership changes, small log reads, and crashes at each {@link CrashPoint}. */
    MEMBERSHIP,
    /** Frequent restarts that change the cluster protocol version that a member requests. */
    PROTOCOL,
    /** Frequent restarts of a member on an empty disk. */
    LOST_VOLUME,
    /** All faults, in a cluster with up to three read replicas and with leader priorities. */
    REPLICAS,
    /** Automatic membership under lost volumes, changes of the size, and restores. */
    AUTOMATION,
    /** Two voters with a witness, under all faults, changes of the voters and lost volumes. */
    WITNESS,

    /**
     * Two voters with a reverted disk, or a witness that is restored or not atomic. Has a fixed
     * length.
     */
    DIVERGENCE,

    /** {@link #AUTOMATION} with a witness, and usually a size of two. */
    AUTOMATION_WITH_WITNESS,

    /** Copies of members that run beside their originals, in each layout. Has a fixed length. */
    COPY,
    /** Three members on a network that loses nothing, for tests that inject their own faults. */
    RELIABLE
}
