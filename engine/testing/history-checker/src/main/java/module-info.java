import org.jspecify.annotations.NullMarked;

/** Checks client histories for linearizability and for the watch guarantees. */
@NullMarked
module io.quorate.engine.checker {
    requires static transitive org.jspecify;

    exports io.quorate.engine.checker;
}
