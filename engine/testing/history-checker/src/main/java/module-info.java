/** Checks client histories for linearizability and for the watch guarantees. */
module io.quorate.engine.checker {
    requires static transitive org.jspecify;

    exports io.quorate.engine.checker;
}
