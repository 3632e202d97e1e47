package io.quorate.plugin.registry;

import io.quorate.plugin.registry.v1.Instance;
import io.quorate.plugin.registry.v1.WatchResponse;
import io.quorate.spi.service.KeyValue;
import io.quorate.spi.service.Page;
import io.quorate.spi.service.Store;
import io.quorate.spi.service.StoreException;
import io.quorate.spi.service.WatchEvent;
import io.quorate.spi.service.WatchListener;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/**
 * The registry's operations, for both protocols. It holds no state, so every member can serve it.
 * Immutable.
 */
public final class Registry {
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,127}");
    private static final Pattern ADDRESS = Pattern.compile("[!-~]{1,512}");

    private final String prefix;
    private final long maxTtlSeconds;

    Registry(String prefix, long maxTtlSeconds) {
        this.prefix = prefix;
        this.maxTtlSeconds = maxTtlSeconds;
    }

    /**
     * Adds an instance. If nothing has changed, it only renews the lease, which watchers do not
     * see.
     */
    void register(Store store, String service, String id, String address, long ttlSeconds) {
        String key = key(service, id);
        require(
                ADDRESS.matcher(address).matches(),
                "the address must have 1 to 512 printable ASCII characters and no spaces");
        require(
                ttlSeconds >= 1 && ttlSeconds <= maxTtlSeconds,
                "the TTL must be 1 to " + maxTtlSeconds + " seconds");
        byte[] value = address.getBytes(StandardCharsets.UTF_8);
        Optional<KeyValue> existing =
                store.get(key)
                        .filter(entry ->
                                entry.lease() != Store.NO_LEASE
                                        && Arrays.equals(entry.value(), value));
        if (existing.isPresent() && store.renewLease(existing.get().lease()) == ttlSeconds) return;
        // A previous lease no longer has the key, and expires without effect.
        store.put(key, value, store.grantLease(ttlSeconds));
    }

    boolean deregister(Store store, String service, String id) {
        return store.delete(key(service, id));
    }

    List<Instance> resolve(Store store, String service) {
        return instances(service, list(store, service));
    }

    /** Reports the current instances, and then each batch of changes until the call ends. */
    void watch(
            Store store,
            String service,
            Consumer<WatchResponse> responses,
            Consumer<StoreException> errors) {
        Page page = list(store, service);
        responses.accept(
                WatchResponse.newBuilder().addAllUpdated(instances(service, page)).build());
        store.watch(
                prefixOf(service),
                page.revision() + 1,
                new WatchListener() {
                    @Override
                    public void onEvents(List<WatchEvent> events) {
                        responses.accept(summarize(service, events));
                    }

                    @Override
                    public void onError(StoreException error) {
                        errors.accept(error);
                    }
                });
    }

    private WatchResponse summarize(String service, List<WatchEvent> events) {
        Map<String, WatchEvent> lastByKey = new LinkedHashMap<>();
        events.forEach(event -> lastByKey.put(event.entry().key(), event));
        WatchResponse.Builder response = WatchResponse.newBuilder();
        for (WatchEvent event : lastByKey.values()) {
            Instance instance = instance(service, event.entry());
            if (event.deleted()) response.addRemovedIds(instance.getId());
            else response.addUpdated(instance);
        }
        return response.build();
    }

    private Page list(Store store, String service) {
        Page page = store.list(prefixOf(service), "", Store.MAX_PAGE_KEYS);
        if (page.more()) {
            // Clients would retry RESOURCE_EXHAUSTED, which cannot help.
            throw new StoreException(
                    StoreException.Code.FAILED_PRECONDITION,
                    "the service has more than %d instances; split it, or read its keys with the KV API"
                            .formatted(Store.MAX_PAGE_KEYS));
        }
        return page;
    }

    private List<Instance> instances(String service, Page page) {
        return page.entries().stream().map(entry -> instance(service, entry)).toList();
    }

    private Instance instance(String service, KeyValue entry) {
        return Instance.newBuilder()
                .setId(entry.key().substring(prefixOf(service).length()))
                .setAddress(new String(entry.value(), StandardCharsets.UTF_8))
                .build();
    }

    private String key(String service, String id) {
        return prefixOf(service) + requireName("instance ID", id);
    }

    private String prefixOf(String service) {
        return prefix + requireName("service name", service) + "/";
    }

    private static String requireName(String what, String name) {
        require(
                NAME.matcher(name).matches(),
                "the "
                        + what
                        + " must have 1 to 128 letters, digits, dots, underscores and hyphens, and start with a letter or digit");
        return name;
    }

    private static void require(boolean condition, String message) {
        if (!condition) throw new StoreException(StoreException.Code.INVALID_ARGUMENT, message);
    }
}
