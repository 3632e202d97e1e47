import org.jspecify.annotations.NullMarked;

/** Serves service plugins with Helidon WebServer, helidon-grpc and Jersey. */
@NullMarked
module io.quorate.engine.service.host {
    requires static org.jspecify;
    requires io.grpc.services;
    requires io.helidon.common.buffers;
    requires io.helidon.common.tls;
    requires io.helidon.config;
    requires io.helidon.webserver.grpc;
    requires io.helidon.webserver.http2;
    requires io.quorate.api.http.server;
    requires io.quorate.api.proto;
    requires io.quorate.engine.service;
    requires io.quorate.spi.service;
    requires org.glassfish.jersey.core.common;
    requires org.glassfish.jersey.core.server;
    requires org.glassfish.jersey.inject.hk2;

    uses io.grpc.LoadBalancerProvider;
    uses io.grpc.ManagedChannelProvider;
    uses io.grpc.NameResolverProvider;
    // Resolves the service plugins on the module path, which the server then loads.
    uses io.quorate.spi.service.ServiceProvider;

    provides io.quorate.engine.service.extension.ServiceHost with
            io.quorate.engine.service.host.HelidonServiceHost;
}
