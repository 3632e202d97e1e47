package io.quorate.checks;

import static io.quorate.checks.KubeApiServer.at;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.checks.KubeApiServer.Item;
import io.quorate.checks.KubeApiServer.Listing;

import java.util.Map;

/**
 * Follows the config maps of all writers as a controller does, by a list and then by watches. Each
 * event must be the next one of its object. For one thread.
 */
final class KubeMirror {
    Map<String, Item> items;
    int events;
    int lists;

    private final KubeApiServer server;
    private String version;

    KubeMirror(KubeApiServer server) {
        this.server = server;
        list();
    }

    private void list() {
        Listing listing = server.list(KubeWriter.LABEL);
        items = listing.items();
        version = listing.version();
        lists++;
    }

    /** Takes the events of a second. */
    void follow() {
        for (Object event : server.watch(KubeWriter.LABEL, version)) {
            String type = (String) at(event, "type");
            // The API server has built its cache anew, and tells its clients to do the same.
            if (type.equals("ERROR")) list();
            else apply(type, Item.of(at(event, "object")));
        }
    }

    private void apply(String type, Item item) {
        assertTrue(
                Long.parseLong(item.version()) > Long.parseLong(version),
                item + " after " + version);
        version = item.version();
        events++;
        boolean deleted = type.equals("DELETED");
        Item before = deleted ? items.remove(item.name()) : items.put(item.name(), item);
        String story = type + " " + item + " after " + before;
        assertEquals(type.equals("ADDED"), before == null, story);
        assertEquals(before == null ? 0 : before.count() + (deleted ? 0 : 1), item.count(), story);
    }
}
