import org.jspecify.annotations.NullMarked;

/**
 * {@code etcd grpc-proxy}, a gRPC proxy that reduces the load on a cluster by coalescing and
 * caching requests.
 */
@NullMarked
module io.quorate.proxy {
    requires static transitive org.jspecify;
    requires transitive io.quorate.api.client;
    requires transitive io.quorate.api.http.server;
    requires transitive io.quorate.cli;
    requires io.quorate.api.common;
    requires io.quorate.api.dns;
    requires io.quorate.api.net;

    exports io.quorate.proxy;

    provides io.quorate.cli.ProxyProvider with
            io.quorate.proxy.GrpcProxyProvider;
}
