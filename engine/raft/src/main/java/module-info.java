import org.jspecify.annotations.NullMarked;

/**
 * The Raft algorithm: takes messages and ticks and returns {@code Ready}. It uses no I/O, clocks or
 * threads.
 */
@NullMarked
module io.quorate.engine.raft {
    requires static transitive org.jspecify;

    exports io.quorate.engine.raft;
    exports io.quorate.engine.raft.confchange;
    exports io.quorate.engine.raft.protocol;
    exports io.quorate.engine.raft.quorum;
    exports io.quorate.engine.raft.tracker;
}
