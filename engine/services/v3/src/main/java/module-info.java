import org.jspecify.annotations.NullMarked;

/**
 * The gRPC services of the etcd v3 API, the plain HTTP endpoints, and the request handling that all
 * APIs share.
 */
@NullMarked
module io.quorate.engine.service {
    requires static transitive org.jspecify;
    requires transitive io.quorate.engine.node;
    requires transitive io.quorate.api.proto;
    requires transitive io.quorate.api.common;
    requires transitive io.quorate.api.net;
    requires io.quorate.engine.formats;
    requires transitive io.quorate.spi.extension;
    requires static io.quorate.spi.service;
    requires transitive io.quorate.api.http.server;
    requires io.helidon.http;
    requires java.management;
    requires jdk.management;

    exports io.quorate.engine.service.v3;
    exports io.quorate.engine.service.pipeline;
    exports io.quorate.engine.service.policy;
    exports io.quorate.engine.service.extension;
    exports io.quorate.engine.service.tracing;
    exports io.quorate.engine.service.http;
    exports io.quorate.engine.service.peer;
    exports io.quorate.engine.service.support;
}
