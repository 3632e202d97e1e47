import org.jspecify.annotations.NullMarked;

/**
 * One cluster member: drives Raft over the storage and transport SPIs, applies committed entries
 * and authenticates users.
 */
@NullMarked
@SuppressWarnings("module") // The targets of the qualified exports are compiled later.
module io.quorate.engine.node {
    requires static transitive org.jspecify;
    requires transitive com.google.protobuf;
    requires transitive io.quorate.engine.raft;
    requires transitive io.quorate.engine.settings;
    requires transitive io.quorate.engine.state;
    requires transitive io.quorate.api.common;
    requires transitive io.quorate.spi.discovery;
    requires transitive io.quorate.spi.extension;
    requires transitive io.quorate.spi.storage;
    requires transitive io.quorate.spi.toolkit;
    requires transitive io.quorate.spi.transport;
    requires transitive io.quorate.api.net;
    requires io.quorate.api.proto;
    requires spring.security.crypto;
    // Added by engine/optional/jwt.
    requires static com.nimbusds.jose.jwt;

    exports io.quorate.engine.node;
    exports io.quorate.engine.node.admission;
    exports io.quorate.engine.node.apply;
    exports io.quorate.engine.node.automation;
    exports io.quorate.engine.node.codec;
    exports io.quorate.engine.node.config;
    exports io.quorate.engine.node.maintenance;
    exports io.quorate.engine.node.membership;
    exports io.quorate.engine.node.metrics;
    exports io.quorate.engine.node.peer;
    exports io.quorate.engine.node.proposal;
    exports io.quorate.engine.node.raft;
    exports io.quorate.engine.node.snapshot;
    exports io.quorate.engine.node.witness;
    exports io.quorate.engine.auth;

    // The simulator replaces the clocks and threads.
    exports io.quorate.engine.node.runtime to
            io.quorate.engine.server,
            io.quorate.engine.simulator;

    // For the tests that forward lease requests over HTTP.
    exports io.quorate.engine.node.lease to
            io.quorate.engine.service;
}
