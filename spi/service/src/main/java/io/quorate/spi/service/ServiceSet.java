package io.quorate.spi.service;

import io.quorate.spi.plugin.Stable;

import java.util.List;

/**
 * The classes of a service plugin, and the objects that they share. Immutable.
 *
 * <p>Services and resources are instantiated for each call, so they must not be singletons. Each is
 * a public class in an open package. Its public constructor has no parameters, or is annotated with
 * {@code jakarta.inject.Inject} and takes a {@link Store} and any of the dependencies. It must not
 * use the store.
 *
 * @param grpcServices classes that implement {@code io.grpc.BindableService}
 * @param restClasses Jakarta REST resources, which are served below {@code /PLUGIN_NAME/}, and
 *     providers such as filters, which apply only to this plugin's resources and cannot take a
 *     store
 * @param dependencies thread-safe objects that are injected by their concrete class. Those that are
 *     {@link AutoCloseable} are closed when the member stops
 */
@Stable(since = "1.0")
public record ServiceSet(
        List<Class<?>> grpcServices, List<Class<?>> restClasses, List<Object> dependencies) {
    public ServiceSet {
        grpcServices = List.copyOf(grpcServices);
        restClasses = List.copyOf(restClasses);
        dependencies = List.copyOf(dependencies);
    }
}
