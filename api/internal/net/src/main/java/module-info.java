import org.jspecify.annotations.NullMarked;

/** HTTP/2, gRPC and TLS for servers and clients, the HTTP server API, and an HTTP/1.1 client. */
@NullMarked
module io.quorate.api.net {
    requires static transitive org.jspecify;
    requires transitive io.grpc;
    requires transitive io.quorate.api.common;
    // Modules that use HttpClient must require HttpCore.
    requires static org.apache.httpcomponents.core5.httpcore5;

    exports io.quorate.api.http;
    exports io.quorate.api.http.grpc.client;
    exports io.quorate.api.http.grpc.server;
    exports io.quorate.api.http.hpack;
    exports io.quorate.api.http.http2;
    exports io.quorate.api.http.http2.frame;
    exports io.quorate.api.http.memory;
    exports io.quorate.api.tls;
    exports io.quorate.api.tls.pem;
    exports io.quorate.api.tls.x509;
    exports io.quorate.api.http.client;
}
