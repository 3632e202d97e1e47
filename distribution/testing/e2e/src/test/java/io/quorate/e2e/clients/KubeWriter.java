package io.quorate.e2e.clients;

import static io.quorate.e2e.clients.KubeApiServer.CONFIG_MAPS;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.clients.KubeApiServer.Item;
import io.quorate.e2e.clients.KubeApiServer.Reply;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

/**
 * Creates, updates and deletes its own ConfigMaps at random, and checks that each list returns
 * exactly the acknowledged state. Not thread-safe.
 */
final class KubeWriter {
    static final String LABEL = "writer";

    private static final int WRITES_PER_LIST = 25;
    private static final String CONFIG_MAP =
"""
{"metadata":{"name":"%s","resourceVersion":"%s","labels":{"writer":"%s"}},"data":{"count":"%d","filling":"%s"}}\
""";

    final Map<String, Item> acknowledgedItems = new TreeMap<>();
    final List<Long> writeNanos = new ArrayList<>();

    private final KubeApiServer server;
    private final String name;
    private final Random random;

    KubeWriter(KubeApiServer server, String name, long seed) {
        this.server = server;
        this.name = name;
        this.random = new Random(seed);
    }

    void step() {
        long startNanos = System.nanoTime();
        switch (acknowledgedItems.isEmpty() ? 0 : random.nextInt(6)) {
            case 0, 1 ->
                    write("POST", CONFIG_MAPS, new Item(name + "-" + writeNanos.size(), 0, ""));
            case 2 -> delete(randomItem());
            default -> update(randomItem());
        }
        writeNanos.add(System.nanoTime() - startNanos);
        if (writeNanos.size() % WRITES_PER_LIST == 0) {
            assertEquals(acknowledgedItems, server.list(LABEL + "%3D" + name).items());
        }
    }

    private Item randomItem() {
        return List.copyOf(acknowledgedItems.values())
                .get(random.nextInt(acknowledgedItems.size()));
    }

    private static String path(Item item) {
        return CONFIG_MAPS + "/" + item.name();
    }

    private void update(Item old) {
        write("PUT", path(old), new Item(old.name(), old.count() + 1, old.version()));
    }

    private void write(String method, String path, Item item) {
        String body =
                CONFIG_MAP.formatted(
                        item.name(), item.version(), name, item.count(), "x".repeat(1000));
        Reply reply = server.call(method, path, body);
        // A conflict can only come from an earlier attempt of this same write.
        if (reply.status() == 409 && reply.retried()) reply = server.call("GET", path(item), "");
        assertEquals(2, reply.status() / 100, reply.body());
        Item written = Item.of(reply.json());
        assertEquals(item.count(), written.count());
        acknowledgedItems.put(item.name(), written);
    }

    private void delete(Item item) {
        Reply reply = server.call("DELETE", path(item), "");
        assertTrue(reply.status() == 200 || reply.status() == 404 && reply.retried(), reply.body());
        acknowledgedItems.remove(item.name());
    }
}
