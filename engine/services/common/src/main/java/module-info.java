import org.jspecify.annotations.NullMarked;

/** The request pipeline of every client API: authentication, rate limits and audit logging. */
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

    exports io.quorate.engine.service.pipeline;
    exports io.quorate.engine.service.policy;
    exports io.quorate.engine.service.extension;
    exports io.quorate.engine.service.tracing;
}
