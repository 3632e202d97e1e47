/** {@code etcd grpc-proxy}: clients in front, a cluster behind, and fewer calls in between. */
module io.quorate.proxy {
    requires transitive io.quorate.api.client;
    requires transitive io.quorate.api.http.server;
    requires transitive io.quorate.cli;
    requires io.quorate.api.dns;
    requires io.quorate.api.http.client;
    requires io.quorate.api.common;
    requires io.quorate.api.metrics;
    // For SelfSigned.
    requires org.bouncycastle.pkix;

    exports io.quorate.proxy;
}
