import org.jspecify.annotations.NullMarked;

/**
 * Plain HTTP endpoints: {@code /version}, {@code /health}, {@code /metrics} and the peer endpoints.
 */
@NullMarked
module io.quorate.engine.service.http {
    requires static transitive org.jspecify;
    requires transitive io.quorate.engine.node;
    requires transitive io.quorate.engine.service;
    requires transitive io.quorate.api.http.server;
    requires transitive io.quorate.api.metrics;
    requires io.helidon.http;
    requires io.quorate.api.common;
    requires java.management;
    requires jdk.management;

    exports io.quorate.engine.service.http;
}
