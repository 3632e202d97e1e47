import org.jspecify.annotations.NullMarked;

/** The HTTP server API, and an I/O-free implementation of HTTP/2, HPACK and gRPC. */
@NullMarked
module io.quorate.api.http {
    requires static transitive org.jspecify;
    requires transitive io.grpc;
    requires transitive io.quorate.api.common;

    exports io.quorate.api.http;
    exports io.quorate.api.http.grpc.client;
    exports io.quorate.api.http.grpc.server;
    exports io.quorate.api.http.hpack;
    exports io.quorate.api.http.http2;
    exports io.quorate.api.http.http2.frame;
    exports io.quorate.api.http.memory;
}
