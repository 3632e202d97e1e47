package io.quorate.e2e.clients;

import static io.quorate.e2e.clients.KubeApiServer.get;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.clients.KubeApiServer.Item;
import io.quorate.e2e.clients.KubeApiServer.Listing;

import java.util.Map;

/**
 * Tracks the writers' ConfigMaps with list and watch, as a Kubernetes controller does. Each event
 * must be the next change of its object. Not thread-safe.
 */
final class KubeInformer {
    Map<String, Item> items;
    int eventCount;
    int listCount;

    private final KubeApiServer server;
    private String version;

    KubeInformer(KubeApiServer server) {
        this.server = server;
        list();
    }

    private void list() {
        Listing listing = server.list(KubeWriter.LABEL);
        items = listing.items();
        version = listing.version();
        listCount++;
    }

    /** Applies one second's worth of watch events. */
    void poll() {
        for (Object event : server.watch(KubeWriter.LABEL, version)) {
            String type = (String) get(event, "type");
            // The API server has rebuilt its cache and requires clients to list again.
            if (type.equals("ERROR")) list();
            else apply(type, Item.of(get(event, "object")));
        }
    }

    private void apply(String type, Item item) {
        assertTrue(
                Long.parseLong(item.version()) > Long.parseLong(version),
                item + " after " + version);
        version = item.version();
        eventCount++;
        boolean deleted = type.equals("DELETED");
        Item previous = deleted ? items.remove(item.name()) : items.put(item.name(), item);
        String description = type + " " + item + " after " + previous;
        assertEquals(type.equals("ADDED"), previous == null, description);
        assertEquals(
                previous == null ? 0 : previous.count() + (deleted ? 0 : 1),
                item.count(),
                description);
    }
}
