import org.jspecify.annotations.NullMarked;

/** The composition root, which turns a configuration into a running member. */
@NullMarked
module io.quorate.engine.server {
    requires static transitive org.jspecify;
    requires transitive io.quorate.engine.service;
    requires transitive io.quorate.engine.node;
    requires transitive io.quorate.engine.backup;
    requires transitive io.quorate.api.http.server;
    requires transitive io.quorate.api.tls;
    // JDK modules that plugins may use, although the server itself does not.
    requires java.sql;
    requires jdk.net;
    requires jdk.unsupported;
    requires io.quorate.api.gateway;
    requires io.quorate.api.http;
    requires io.quorate.api.http.client;
    requires transitive io.quorate.api.common;
    requires transitive io.quorate.engine.service.discovery;
    requires io.quorate.engine.formats;
    requires io.quorate.engine.service.v3;
    requires io.quorate.api.metrics;
    requires io.quorate.api.proto;
    requires io.quorate.engine.service.http;
    requires transitive io.quorate.spi.backup;
    requires transitive io.quorate.spi.discovery;
    // For SelfSignedCertificates.
    requires org.bouncycastle.pkix;

    exports io.quorate.engine.server;
    exports io.quorate.engine.server.config;
    exports io.quorate.engine.server.offline;
    exports io.quorate.engine.server.plugin;
    exports io.quorate.engine.server.process;
    exports io.quorate.engine.server.storage;

    uses io.quorate.engine.service.extension.HttpExtension;
    uses io.quorate.engine.service.extension.ServiceHost;
    uses io.quorate.engine.service.tracing.TracerProvider;
    uses io.quorate.spi.admission.AdmissionProvider;
    uses io.quorate.spi.audit.AuditProvider;
    uses io.quorate.spi.authentication.AuthenticationProvider;
    uses io.quorate.spi.backup.BackupStoreProvider;
    uses io.quorate.spi.discovery.DiscoveryProvider;
    uses io.quorate.spi.storage.StorageDecoratorProvider;
    uses io.quorate.spi.service.ServiceProvider;
    uses io.quorate.spi.storage.StorageProvider;
    uses io.quorate.spi.transport.TransportProvider;
}
