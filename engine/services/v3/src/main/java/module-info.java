import org.jspecify.annotations.NullMarked;

/** The gRPC services of the etcd v3 API, for any {@code io.grpc} server. */
@SuppressWarnings("module") // The digit is the API version, not a module version.
@NullMarked
module io.quorate.engine.service.v3 {
    requires static transitive org.jspecify;
    requires transitive io.quorate.engine.node;
    requires transitive io.quorate.api.proto;
    requires transitive io.quorate.api.metrics;
    requires transitive io.quorate.engine.service;
    requires io.quorate.api.http;
    requires io.quorate.api.common;
    requires io.quorate.engine.formats;

    exports io.quorate.engine.service.v3;
}
