package io.quorate.spi.service.tck;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.BindableService;
import io.quorate.spi.plugin.Settings;
import io.quorate.spi.service.ServiceProvider;
import io.quorate.spi.service.ServiceSet;
import io.quorate.spi.service.Store;

import jakarta.inject.Singleton;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** The tests that every service plugin must pass. Runs on JUnit 5.11 and later. */
public abstract class ServiceContract {
    private final List<ServiceSet> opened = new ArrayList<>();

    protected ServiceContract() {}

    /** Returns a new instance of the provider. */
    protected abstract ServiceProvider provider();

    /** Returns valid settings. */
    protected Map<String, String> settings() {
        return Map.of();
    }

    /**
     * Makes one valid request that uses the store, on an instance from {@code call.create}. It must
     * be repeatable, and must throw if the service reports a failure.
     */
    protected abstract void request(ServiceSet services, InMemoryCluster.Call call)
            throws Exception;

    /** Opens the plugin with {@link #settings}. Its dependencies are closed after the test. */
    protected final ServiceSet open() {
        return open(settings());
    }

    private ServiceSet open(Map<String, String> values) {
        ServiceProvider provider = provider();
        Settings settings = new Settings("service " + provider.name(), values);
        ServiceSet services = provider.open(settings);
        assertNotNull(services, "open returned null");
        opened.add(services);
        settings.rejectUnknown();
        return services;
    }

    @AfterEach
    public final void closeDependencies() throws Exception {
        for (ServiceSet services : opened) {
            for (Object dependency : services.dependencies()) {
                if (dependency instanceof AutoCloseable closeable) closeable.close();
            }
        }
        opened.clear();
    }

    @Test
    public void providerDescribesItself() {
        ServiceProvider provider = provider();
        assertTrue(
                provider.name().matches("[a-z0-9-]+"),
                "the name must consist of lower-case letters, digits and hyphens");
        assertEquals(
                1,
                provider.description().strip().lines().count(),
                "the description must be one line");
        assertEquals(ServiceProvider.SPI_MAJOR, provider.spiMajor());
        assertTrue(provider.spiMinor() <= ServiceProvider.SPI_MINOR);
    }

    @Test
    public void classesCanBeInstantiatedForEachCall() {
        ServiceSet services = open();
        assertFalse(
                services.grpcServices().isEmpty() && services.restClasses().isEmpty(),
                "the plugin has no services");
        try (InMemoryCluster.Call call = new InMemoryCluster().newCall("alice")) {
            for (Class<?> type :
                    Stream.concat(services.grpcServices().stream(), services.restClasses().stream())
                            .toList()) {
                assertFalse(
                        type.isAnnotationPresent(Singleton.class),
                        type.getName() + " must not be a singleton");
                call.create(services, type);
                assertEquals(
                        0,
                        call.operationCount(),
                        "the constructor of " + type.getName() + " must not use the store");
            }
        }
    }

    @Test
    public void grpcServicesHaveDistinctNames() {
        ServiceSet services = open();
        Set<String> names = new HashSet<>();
        try (InMemoryCluster.Call call = new InMemoryCluster().newCall("alice")) {
            for (Class<?> type : services.grpcServices()) {
                assertTrue(
                        BindableService.class.isAssignableFrom(type),
                        type.getName() + " must be a BindableService");
                String name =
                        ((BindableService) call.create(services, type))
                                .bindService()
                                .getServiceDescriptor()
                                .getName();
                assertTrue(names.add(name), name + " is defined twice");
            }
        }
    }

    @Test
    public void onlyResourcesTakeAStore() {
        for (Class<?> type : open().restClasses()) {
            boolean takesStore =
                    List.of(Injector.constructor(type).getParameterTypes()).contains(Store.class);
            assertTrue(
                    !takesStore || type.isAnnotationPresent(jakarta.ws.rs.Path.class),
                    type.getName()
                            + " has no @Path, so it is shared by all callers and cannot take a Store");
        }
    }

    /**
     * A store that is kept, or a result that is cached, would act with another caller's
     * permissions.
     */
    @Test
    public void eachCallUsesOnlyItsOwnStore() throws Exception {
        ServiceSet services = open();
        InMemoryCluster cluster = new InMemoryCluster();
        try (InMemoryCluster.Call first = cluster.newCall("alice");
                InMemoryCluster.Call second = cluster.newCall("bob")) {
            request(services, first);
            int firstCount = first.operationCount();
            assertTrue(firstCount > 0, "the request must use the store");
            request(services, second);
            assertEquals(
                    firstCount,
                    first.operationCount(),
                    "the second call used the first caller's store");
            assertTrue(
                    second.operationCount() > 0,
                    "the second call was answered without checking its caller's permissions");
        }
    }

    @Test
    public void requestFailsIfPermissionIsDenied() throws Exception {
        ServiceSet services = open();
        InMemoryCluster cluster = new InMemoryCluster();
        try (InMemoryCluster.Call permitted = cluster.newCall("alice");
                InMemoryCluster.Call denied = cluster.newDeniedCall("mallory")) {
            request(services, permitted);
            assertThrows(
                    Exception.class,
                    () -> request(services, denied),
                    "the service ignored that permission was denied");
        }
    }
}
