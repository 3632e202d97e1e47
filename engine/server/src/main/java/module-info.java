/** The composition root: a configuration becomes a running member. */
module io.quorate.engine.server {
    requires transitive io.quorate.engine.calls;
    requires transitive io.quorate.engine.node;
    requires transitive io.quorate.api.listener;
    requires transitive io.quorate.api.tls;
    // What plugins may use of the JDK beyond what the server uses itself.
    requires java.sql;
    requires jdk.net;
    requires jdk.unsupported;
    requires io.quorate.api.gateway;
    requires io.quorate.api.grpc;
    requires io.quorate.api.http;
    requires transitive io.quorate.api.text;
    requires transitive io.quorate.discovery.service;
    requires io.quorate.engine.bolt;
    requires io.quorate.engine.datadir;
    requires io.quorate.engine.front;
    requires io.quorate.engine.grpc;
    requires io.quorate.engine.metrics;
    requires io.quorate.engine.pages;
    requires io.quorate.spi.discovery;
    // For SelfSigned.
    requires org.bouncycastle.pkix;

    exports io.quorate.engine.server;

    uses io.quorate.engine.front.FrontEnd;
    uses io.quorate.spi.audit.AuditProvider;
    uses io.quorate.spi.discovery.DiscoveryProvider;
    uses io.quorate.spi.storage.StorageProvider;
    uses io.quorate.spi.transport.TransportProvider;
}
