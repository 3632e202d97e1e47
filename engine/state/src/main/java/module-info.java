import org.jspecify.annotations.NullMarked;

/**
 * The replicated state machine: an MVCC key-value store with watches, leases, auth, membership and
 * alarms, and the v2 store.
 */
@NullMarked
module io.quorate.engine.state {
    requires static transitive org.jspecify;
    requires transitive io.quorate.api.proto;
    requires transitive io.quorate.api.common;
    requires transitive io.quorate.spi.storage;

    exports io.quorate.engine.state;
    exports io.quorate.engine.state.auth;
    exports io.quorate.engine.state.checkpoint;
    exports io.quorate.engine.state.command;
    exports io.quorate.engine.state.compat;
    exports io.quorate.engine.state.index;
    exports io.quorate.engine.state.lease;
    exports io.quorate.engine.state.membership;
    exports io.quorate.engine.state.model;
    exports io.quorate.engine.state.mvcc;
    exports io.quorate.engine.state.schema;
    exports io.quorate.engine.state.watch;
    exports io.quorate.engine.v2store;
}
