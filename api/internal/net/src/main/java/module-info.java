import org.jspecify.annotations.NullMarked;

/** HTTP/2, gRPC and TLS for servers and clients, the HTTP server API, and an HTTP/1.1 client. */
@NullMarked
@SuppressWarnings("module") // The target of the qualified exports is built later.
module io.quorate.api.net {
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
    exports io.quorate.api.tls;
    exports io.quorate.api.tls.pem;
    exports io.quorate.api.tls.x509;
    exports io.quorate.api.http.client;
    exports quorate.shaded.org.apache.hc.core5.http to
            io.quorate.transport.rafthttp;
    exports quorate.shaded.org.apache.hc.core5.http.config to
            io.quorate.transport.rafthttp;
    exports quorate.shaded.org.apache.hc.core5.http.impl to
            io.quorate.transport.rafthttp;
    exports quorate.shaded.org.apache.hc.core5.http.impl.io to
            io.quorate.transport.rafthttp;
    exports quorate.shaded.org.apache.hc.core5.http.io to
            io.quorate.transport.rafthttp;
    exports quorate.shaded.org.apache.hc.core5.http.message to
            io.quorate.transport.rafthttp;
    exports quorate.shaded.org.apache.hc.core5.util to
            io.quorate.transport.rafthttp;
}
