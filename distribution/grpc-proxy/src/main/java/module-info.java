/** {@code etcd grpc-proxy}: clients in front, a cluster behind, and fewer calls in between. */
module io.quorate.proxy {
    requires transitive io.quorate.api.client;
    requires transitive io.quorate.api.listener;
    requires transitive io.quorate.cli;
    requires io.quorate.api.dns;
    requires io.quorate.api.http;
    requires io.quorate.api.text;
    requires io.quorate.engine.metrics;
    // For SelfSigned.
    requires org.bouncycastle.pkix;

    exports io.quorate.proxy;
}
