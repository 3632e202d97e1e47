import org.jspecify.annotations.NullMarked;

/** The composition root, which turns a configuration into a running member. */
@NullMarked
module io.quorate.engine.server {
    requires static transitive org.jspecify;
    requires java.management;
    requires transitive io.quorate.engine.service;
    requires transitive io.quorate.engine.node;
    requires io.quorate.spi.loader;
    requires static io.quorate.spi.service;
    requires io.quorate.spi.toolkit;
    requires transitive io.quorate.engine.backup;
    requires transitive io.quorate.api.http.server;
    requires transitive io.quorate.api.net;
    // For libraries that are automatic modules, and so declare no dependencies.
    requires jdk.net;
    requires jdk.unsupported;
    requires io.quorate.api.json;
    requires transitive io.quorate.api.common;
    requires io.quorate.engine.formats;
    requires io.quorate.api.proto;
    requires transitive io.quorate.spi.discovery;
    requires transitive io.quorate.spi.extension;
    requires io.helidon.http;
    // Only for plugins, which share these modules with the server.
    requires io.quorate.transport.common;
    requires org.slf4j;

    exports io.quorate.engine.server;
    exports io.quorate.engine.server.config;
    exports io.quorate.engine.server.offline;
    exports io.quorate.engine.server.plugin;
    exports io.quorate.engine.server.process;
    exports io.quorate.engine.server.storage;
    exports io.quorate.engine.server.support;
    exports io.quorate.engine.service.discovery;

    uses io.quorate.engine.service.extension.HttpExtension;
    uses io.quorate.engine.service.extension.ServiceHost;
    uses io.quorate.engine.service.tracing.TracerProvider;
    uses io.quorate.spi.admission.AdmissionProvider;
    uses io.quorate.spi.audit.AuditProvider;
    uses io.quorate.spi.authentication.AuthenticationProvider;
    uses io.quorate.spi.backup.BackupStoreProvider;
    uses io.quorate.spi.discovery.DiscoveryProvider;
    uses io.quorate.spi.storage.StorageDecoratorProvider;
    uses io.quorate.spi.storage.StorageProvider;
    uses io.quorate.spi.transport.TransportProvider;
    uses io.quorate.spi.crypto.CryptoProvider;
    uses io.quorate.spi.witness.WitnessStoreProvider;
}
