import org.jspecify.annotations.NullMarked;

/**
 * One cluster member: drives Raft over the storage and transport SPIs and applies committed
 * entries.
 */
@NullMarked
module io.quorate.engine.node {
    requires static transitive org.jspecify;
    requires transitive com.google.protobuf;
    requires transitive io.quorate.engine.raft;
    requires transitive io.quorate.engine.state;
    requires transitive io.quorate.engine.auth;
    requires transitive io.quorate.api.metrics;
    requires transitive io.quorate.spi.admission;
    requires transitive io.quorate.spi.storage;
    requires transitive io.quorate.spi.transport;
    requires transitive io.quorate.api.http.client;
    requires io.quorate.api.proto;
    requires transitive io.quorate.api.common;

    exports io.quorate.engine.node;
    exports io.quorate.engine.node.admission;
    exports io.quorate.engine.node.apply;
    exports io.quorate.engine.node.codec;
    exports io.quorate.engine.node.config;
    exports io.quorate.engine.node.lease;
    exports io.quorate.engine.node.maintenance;
    exports io.quorate.engine.node.membership;
    exports io.quorate.engine.node.metrics;
    exports io.quorate.engine.node.peer;
    exports io.quorate.engine.node.protocol;
    exports io.quorate.engine.node.raft;
    exports io.quorate.engine.node.runtime;
    exports io.quorate.engine.node.settings;
    exports io.quorate.engine.node.snapshot;
    exports io.quorate.engine.node.storage;
}
