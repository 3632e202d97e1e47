import org.jspecify.annotations.NullMarked;

/** The service SPI: plugins that add gRPC services and REST resources. */
@NullMarked
module io.quorate.spi.service {
    requires static transitive org.jspecify;
    requires transitive io.quorate.spi.plugin;
    // The APIs that service classes are written against. Plugins must use the server's copies.
    requires transitive io.grpc;
    requires transitive jakarta.inject;
    requires transitive jakarta.ws.rs;

    exports io.quorate.spi.service;
}
