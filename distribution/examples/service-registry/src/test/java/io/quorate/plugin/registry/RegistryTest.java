package io.quorate.plugin.registry;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.plugin.registry.v1.Instance;
import io.quorate.plugin.registry.v1.WatchResponse;
import io.quorate.spi.service.ServiceProvider;
import io.quorate.spi.service.ServiceSet;
import io.quorate.spi.service.Store;
import io.quorate.spi.service.StoreException;
import io.quorate.spi.service.tck.InMemoryCluster;
import io.quorate.spi.service.tck.ServiceContract;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;

/** Runs the TCK, and tests the registry's behavior. */
class RegistryTest extends ServiceContract {
    private final InMemoryCluster cluster = new InMemoryCluster();
    private final Store store = cluster.newCall("alice");
    private final Registry registry = new Registry("/services/", 60);

    @Override
    protected ServiceProvider provider() {
        return new RegistryProvider();
    }

    @Override
    protected void request(ServiceSet services, InMemoryCluster.Call call) {
        call.create(services, RegistryResource.class).register("web", "a", "10.0.0.1:80", 30);
    }

    private static Instance instance(String id, String address) {
        return Instance.newBuilder().setId(id).setAddress(address).build();
    }

    @Test
    void watchReportsChangesAndExpiryButNotRenewals() {
        registry.register(store, "web", "a", "old:80", 30);
        List<WatchResponse> responses = new ArrayList<>();
        registry.watch(store, "web", responses::add, error -> {});
        registry.register(store, "web", "a", "old:80", 30);
        registry.register(store, "web2", "b", "other:80", 30);
        registry.register(store, "web", "a", "new:80", 30);
        cluster.expireLeases();
        assertEquals(
                List.of(
                        WatchResponse.newBuilder().addUpdated(instance("a", "old:80")).build(),
                        WatchResponse.newBuilder().addUpdated(instance("a", "new:80")).build(),
                        WatchResponse.newBuilder().addRemovedIds("a").build()),
                responses);
        assertEquals(List.of(), registry.resolve(store, "web"));
    }

    @Test
    void changedTtlReplacesTheLease() {
        registry.register(store, "web", "a", "host:80", 30);
        registry.register(store, "web", "a", "host:80", 5);
        assertEquals(5, store.renewLease(store.get("/services/web/a").orElseThrow().lease()));
    }

    @Test
    void serviceWithTooManyInstancesFailsWithAStatusThatIsNotRetried() {
        for (int i = 0; i < Store.MAX_PAGE_KEYS; i++) {
            registry.register(store, "web", "i" + i, "host:80", 30);
        }
        assertEquals(Store.MAX_PAGE_KEYS, registry.resolve(store, "web").size());
        registry.register(store, "web", "extra", "host:80", 30);
        for (Runnable request :
                List.<Runnable>of(
                        () -> registry.resolve(store, "web"),
                        () -> registry.watch(store, "web", response -> {}, error -> {}))) {
            assertEquals(
                    StoreException.Code.FAILED_PRECONDITION,
                    assertThrows(StoreException.class, request::run).code());
        }
    }

    @Test
    void invalidRequestsWriteNothing() {
        for (Runnable request :
                List.<Runnable>of(
                        () -> registry.register(store, "web/other", "a", "host:80", 30),
                        () -> registry.register(store, "web", "", "host:80", 30),
                        () -> registry.register(store, "web", "a", "", 30),
                        () -> registry.register(store, "web", "a", "host:80", 0),
                        () -> registry.register(store, "web", "a", "host:80", 61))) {
            assertEquals(
                    StoreException.Code.INVALID_ARGUMENT,
                    assertThrows(StoreException.class, request::run).code());
        }
        assertEquals(List.of(), store.list("", "", 1).entries());
    }
}
