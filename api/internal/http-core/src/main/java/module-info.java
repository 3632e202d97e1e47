/** gRPC over HTTP/2: frames, windows, streams and calls, without I/O of its own. */
module io.quorate.api.http {
    requires transitive io.grpc;

    exports io.quorate.api.http;
    exports io.quorate.api.http.grpc.client;
    exports io.quorate.api.http.grpc.server;
    exports io.quorate.api.http.http2;
    exports io.quorate.api.http.http2.frame;
}
