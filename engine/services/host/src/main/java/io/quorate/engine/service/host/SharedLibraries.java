package io.quorate.engine.service.host;

import io.grpc.LoadBalancerProvider;
import io.grpc.LoadBalancerRegistry;
import io.grpc.ManagedChannelProvider;
import io.grpc.ManagedChannelRegistry;
import io.grpc.NameResolverProvider;
import io.grpc.NameResolverRegistry;
import io.helidon.common.SerializationConfig;
import io.quorate.api.common.LogFields;

import jakarta.ws.rs.ext.RuntimeDelegate;

import org.glassfish.jersey.internal.ServiceFinder;

import java.util.Iterator;
import java.util.ServiceLoader;
import java.util.function.Consumer;

/**
 * Directs the service lookups of Jakarta REST and gRPC. Both keep their implementations in static
 * fields, which the server and all service plugins share (ADR 49).
 */
final class SharedLibraries {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.service.host");

    private SharedLibraries() {}

    /** Keeps Helidon from installing a deserialization filter for the whole JVM. */
    static void keepSerialFilter() {
        var ignore = SerializationConfig.Action.IGNORE;
        try {
            SerializationConfig.builder()
                    .onNoConfig(ignore)
                    .onWrongConfig(ignore)
                    .build()
                    .configure();
        } catch (IllegalArgumentException e) {
            // The application uses Helidon too, and has already configured it.
        }
    }

    /**
     * Makes the server's Jersey independent of the context class loader. That of a plugin has no
     * implementation of Jakarta REST, or another one. Must be called in the server's context.
     */
    static void pinJersey() {
        RuntimeDelegate.getInstance();
        ClassLoader server = ServiceFinder.class.getClassLoader();
        var lookup = new ServiceFinder.DefaultServiceIteratorProvider();
        ServiceFinder.setIteratorProvider(
                new ServiceFinder.ServiceIteratorProvider() {
                    @Override
                    public <T> Iterator<T> createIterator(
                            Class<T> service, String name, ClassLoader context, boolean lenient) {
                        return lookup.createIterator(service, name, server, lenient);
                    }

                    @Override
                    public <T> Iterator<Class<T>> createClassIterator(
                            Class<T> service, String name, ClassLoader context, boolean lenient) {
                        return lookup.createClassIterator(service, name, server, lenient);
                    }
                });
    }

    /**
     * Registers the gRPC client transports of the plugin that is the current context. gRPC searches
     * only the class loader of its API, and the server has no such transport.
     */
    static void registerGrpcProviders() {
        register(
                ManagedChannelProvider.class,
                provider -> ManagedChannelRegistry.getDefaultRegistry().register(provider));
        register(
                NameResolverProvider.class,
                provider -> NameResolverRegistry.getDefaultRegistry().register(provider));
        register(
                LoadBalancerProvider.class,
                provider -> LoadBalancerRegistry.getDefaultRegistry().register(provider));
    }

    private static <P> void register(Class<P> service, Consumer<P> registry) {
        for (var provider : ServiceLoader.load(service).stream().toList()) {
            // In an application, gRPC finds these itself.
            if (provider.type().getClassLoader() == service.getClassLoader()) continue;
            try {
                registry.accept(provider.get());
            } catch (IllegalArgumentException e) {
                LOG.log(System.Logger.Level.DEBUG, "gRPC provider is unavailable on this host", e);
            }
        }
    }
}
