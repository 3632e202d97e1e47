import org.jspecify.annotations.NullMarked;

/** A service registry over gRPC and REST, as a service plugin. */
@NullMarked
module io.quorate.plugin.registry {
    requires static org.jspecify;
    requires io.quorate.spi.service;
    requires tools.jackson.core;
    // For the generated code.
    requires com.google.common;
    requires com.google.protobuf;
    requires io.grpc.protobuf;
    requires io.grpc.stub;

    // For dependency injection and Jersey.
    opens io.quorate.plugin.registry;
    // Protobuf reflects on the generated classes.
    opens io.quorate.plugin.registry.v1;

    provides io.quorate.spi.service.ServiceProvider with
            io.quorate.plugin.registry.RegistryProvider;
}
