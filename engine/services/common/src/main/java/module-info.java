import org.jspecify.annotations.NullMarked;

/** Audit logging and rate limits for client requests on every API. */
@NullMarked
module io.quorate.engine.service {
    requires static transitive org.jspecify;
    requires transitive io.quorate.api.http;
    requires transitive io.quorate.engine.node;
    requires transitive io.quorate.api.metrics;
    requires transitive io.quorate.spi.audit;
    requires transitive io.quorate.spi.service;
    requires transitive io.quorate.api.common;
    requires io.quorate.api.tls;

    exports io.quorate.engine.service.policy;
    exports io.quorate.engine.service.extension;
    exports io.quorate.engine.service.tracing;
}
