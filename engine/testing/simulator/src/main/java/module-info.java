import org.jspecify.annotations.NullMarked;

/**
 * Deterministic simulation of a cluster on one thread: real members with simulated clocks, network
 * and disks, driven by a seed.
 */
@NullMarked
module io.quorate.engine.simulator {
    requires static transitive org.jspecify;
    requires transitive io.quorate.engine.node;
    requires io.quorate.spi.toolkit;
    requires io.quorate.engine.checker;
    requires java.logging;

    exports io.quorate.engine.simulator;
    exports io.quorate.engine.simulator.scenario;
}
