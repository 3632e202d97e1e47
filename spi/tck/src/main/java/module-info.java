import org.jspecify.annotations.NullMarked;

/** The technology compatibility kits (TCKs) that plugins must pass. */
@NullMarked
module io.quorate.spi.tck {
    requires static transitive org.jspecify;
    requires transitive io.quorate.spi.storage;
    requires java.management;
    requires io.quorate.spi.loader;
    requires io.quorate.spi.toolkit;
    requires transitive org.junit.jupiter.api;
    requires transitive org.junit.jupiter.params;
    requires org.opentest4j;
    requires transitive io.quorate.spi.transport;
    requires transitive io.quorate.spi.discovery;
    requires transitive io.quorate.spi.extension;
    requires java.logging;
    requires static org.slf4j;
    // Only service plugins need it, and they require it themselves.
    requires static io.quorate.spi.service;

    exports io.quorate.spi.plugin.tck;
    exports io.quorate.spi.storage.tck;
    exports io.quorate.spi.transport.tck;
    exports io.quorate.spi.discovery.tck;
    exports io.quorate.spi.admission.tck;
    exports io.quorate.spi.authentication.tck;
    exports io.quorate.spi.backup.tck;
    exports io.quorate.spi.service.tck;
    exports io.quorate.spi.witness.tck;

    uses java.net.spi.InetAddressResolverProvider;

    provides java.net.spi.InetAddressResolverProvider with
            io.quorate.spi.transport.tck.TestHostResolver;
}
