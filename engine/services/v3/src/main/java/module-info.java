/** The client-facing gRPC services, for any server that runs {@code io.grpc} services. */
@SuppressWarnings("module") // The digit is the API version, not a module version.
module io.quorate.engine.service.v3 {
    requires transitive io.quorate.engine.node;
    requires transitive io.quorate.api.proto;
    requires transitive io.quorate.api.metrics;
    requires transitive io.quorate.engine.service;
    requires io.quorate.api.http;
    requires io.quorate.api.common;
    requires io.quorate.engine.formats;

    exports io.quorate.engine.service.v3;
    exports io.quorate.engine.service.v3.convert;
    exports io.quorate.engine.service.v3.interceptor;
    exports io.quorate.engine.service.v3.service;
}
