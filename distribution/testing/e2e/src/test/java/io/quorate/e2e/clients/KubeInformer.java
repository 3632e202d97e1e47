package io.quorate.e2e.clients;

import static io.quorate.e2e.clients.KubeApiServer.valueAt;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.clients.KubeApiServer.ConfigMap;
import io.quorate.e2e.clients.KubeApiServer.ConfigMapList;

import java.util.Map;

/**
 * Tracks the writers' ConfigMaps with list and watch, as a Kubernetes controller does. Each event
 * must be the next change of its object. Not thread-safe.
 */
final class KubeInformer {
    Map<String, ConfigMap> items;
    int eventCount;
    int listCount;

    private final KubeApiServer server;
    private String resourceVersion;

    KubeInformer(KubeApiServer server) {
        this.server = server;
        relist();
    }

    private void relist() {
        ConfigMapList listing = server.list(KubeWriter.LABEL);
        items = listing.items();
        resourceVersion = listing.resourceVersion();
        listCount++;
    }

    /** Applies one second's worth of watch events. */
    void poll() {
        for (Object event : server.watch(KubeWriter.LABEL, resourceVersion)) {
            String type = (String) valueAt(event, "type");
            // The API server has rebuilt its cache and requires clients to list again.
            if (type.equals("ERROR")) relist();
            else applyEvent(type, ConfigMap.of(valueAt(event, "object")));
        }
    }

    private void applyEvent(String type, ConfigMap item) {
        assertTrue(
                Long.parseLong(item.resourceVersion()) > Long.parseLong(resourceVersion),
                item + " after " + resourceVersion);
        resourceVersion = item.resourceVersion();
        eventCount++;
        boolean deleted = type.equals("DELETED");
        ConfigMap previous = deleted ? items.remove(item.name()) : items.put(item.name(), item);
        String description = type + " " + item + " after " + previous;
        assertEquals(type.equals("ADDED"), previous == null, description);
        assertEquals(
                previous == null ? 0 : previous.count() + (deleted ? 0 : 1),
                item.count(),
                description);
    }
}
