import org.jspecify.annotations.NullMarked;

/** Serves gRPC and plain HTTP, with optional TLS, on one address. */
@NullMarked
module io.quorate.api.http.server {
    requires static transitive org.jspecify;
    requires transitive io.helidon.webserver;
    requires transitive io.quorate.api.net;
    requires transitive io.quorate.api.common;
    requires io.helidon.common.concurrency.limits;
    requires io.helidon.common.context;
    requires io.helidon.common.socket;
    requires io.helidon.http;
    requires io.helidon.http.encoding;
    requires io.helidon.http.media;
    requires jdk.management;

    exports io.quorate.api.http.server;
    exports io.quorate.api.http.server.accept;
    exports io.quorate.api.http.server.filter;
    exports io.quorate.api.http.server.helidon;
    exports io.quorate.api.http.server.http2;
}
