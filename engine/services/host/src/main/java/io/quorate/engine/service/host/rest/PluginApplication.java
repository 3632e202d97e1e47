package io.quorate.engine.service.host.rest;

import io.quorate.engine.service.host.call.PluginRunner;
import io.quorate.spi.service.ServiceSet;
import io.quorate.spi.service.Store;

import jakarta.inject.Singleton;
import jakarta.ws.rs.WebApplicationException;
import jakarta.ws.rs.core.Response;
import jakarta.ws.rs.ext.ExceptionMapper;

import org.glassfish.jersey.inject.hk2.AbstractBinder;
import org.glassfish.jersey.server.ApplicationHandler;
import org.glassfish.jersey.server.ResourceConfig;
import org.glassfish.jersey.server.ServerProperties;

import java.util.List;
import java.util.function.Supplier;

/**
 * The Jersey application of one plugin, whose injector also creates the plugin's gRPC services.
 * Each plugin has its own, so that its filters see only its requests. Thread-safe.
 */
public final class PluginApplication {
    private final PluginRunner runner;
    private final ApplicationHandler jersey;
    private final MediaTypeFilter mediaTypes;

    /** Starts Jersey, which fails if a resource is invalid. */
    public PluginApplication(PluginRunner runner, ServiceSet services) {
        this.runner = runner;
        ResourceConfig config = new ResourceConfig();
        for (Class<?> type : services.restClasses()) config.register(requirePerCall(type));
        services.grpcServices().forEach(PluginApplication::requirePerCall);
        config.register(new Bindings(services.dependencies()))
                .register(new FailureMapper(), Integer.MAX_VALUE)
                .property(ServerProperties.LOCATION_HEADER_RELATIVE_URI_RESOLUTION_DISABLED, true)
                .property(ServerProperties.WADL_FEATURE_DISABLE, true)
                .property(ServerProperties.BV_FEATURE_DISABLE, true)
                .property(ServerProperties.FEATURE_AUTO_DISCOVERY_DISABLE, true)
                .property(ServerProperties.METAINF_SERVICES_LOOKUP_DISABLE, true);
        this.jersey = new ApplicationHandler(config);
        this.mediaTypes = new MediaTypeFilter(services.restClasses());
    }

    private static Class<?> requirePerCall(Class<?> type) {
        if (type.isAnnotationPresent(Singleton.class)) {
            throw new IllegalStateException(
                    type.getName() + " must not be a singleton; share state through a dependency");
        }
        return type;
    }

    /** Creates an instance of one of the plugin's classes, with the current call's store. */
    public <T> T instantiate(Class<T> type) {
        return jersey.getInjectionManager().createAndInitialize(type);
    }

    PluginRunner runner() {
        return runner;
    }

    MediaTypeFilter mediaTypes() {
        return mediaTypes;
    }

    ApplicationHandler jersey() {
        return jersey;
    }

    private static final class Bindings extends AbstractBinder {
        private final List<Object> dependencies;

        Bindings(List<Object> dependencies) {
            this.dependencies = dependencies;
        }

        @Override
        protected void configure() {
            Supplier<Store> store = PluginRunner::currentStore;
            bindFactory(store).to(Store.class);
            dependencies.forEach(this::bindInstance);
        }

        private <T> void bindInstance(T dependency) {
            @SuppressWarnings("unchecked")
            Class<T> type = (Class<T>) dependency.getClass();
            bind(dependency).to(type);
        }
    }

    /**
     * Hands exceptions that the plugin does not map to the {@link BufferedResponse}, instead of
     * Jersey's log.
     */
    private static final class FailureMapper implements ExceptionMapper<Throwable> {
        @Override
        public Response toResponse(Throwable failure) {
            if (failure instanceof WebApplicationException e) return e.getResponse();
            BufferedResponse.current().failure(failure);
            return Response.serverError().build();
        }
    }
}
