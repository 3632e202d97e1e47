package io.quorate.e2e.clients;

import static io.quorate.e2e.clients.KubeApiServer.CONFIG_MAPS_PATH;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.clients.KubeApiServer.ConfigMap;
import io.quorate.e2e.clients.KubeApiServer.Response;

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
    private static final String CONFIG_MAP_TEMPLATE =
"""
{"metadata":{"name":"%s","resourceVersion":"%s","labels":{"writer":"%s"}},"data":{"count":"%d","padding":"%s"}}\
""";

    final Map<String, ConfigMap> acknowledgedItems = new TreeMap<>();
    final List<Long> writeLatenciesNanos = new ArrayList<>();

    private final KubeApiServer server;
    private final String name;
    private final Random random;

    KubeWriter(KubeApiServer server, String name, long seed) {
        this.server = server;
        this.name = name;
        this.random = new Random(seed);
    }

    void writeRandomChange() {
        long startNanos = System.nanoTime();
        switch (acknowledgedItems.isEmpty() ? 0 : random.nextInt(6)) {
            case 0, 1 ->
                    write(
                            "POST",
                            CONFIG_MAPS_PATH,
                            new ConfigMap(name + "-" + writeLatenciesNanos.size(), 0, ""));
            case 2 -> delete(randomItem());
            default -> update(randomItem());
        }
        writeLatenciesNanos.add(System.nanoTime() - startNanos);
        if (writeLatenciesNanos.size() % WRITES_PER_LIST == 0) {
            assertEquals(acknowledgedItems, server.list(LABEL + "%3D" + name).items());
        }
    }

    private ConfigMap randomItem() {
        return List.copyOf(acknowledgedItems.values())
                .get(random.nextInt(acknowledgedItems.size()));
    }

    private static String path(ConfigMap item) {
        return CONFIG_MAPS_PATH + "/" + item.name();
    }

    private void update(ConfigMap current) {
        write(
                "PUT",
                path(current),
                new ConfigMap(current.name(), current.count() + 1, current.resourceVersion()));
    }

    private void write(String method, String path, ConfigMap item) {
        String body =
                CONFIG_MAP_TEMPLATE.formatted(
                        item.name(), item.resourceVersion(), name, item.count(), "x".repeat(1000));
        Response response = server.sendWithRetry(method, path, body);
        // A conflict can only come from an earlier attempt of this same write.
        if (response.status() == 409 && response.retried()) {
            response = server.sendWithRetry("GET", path(item), "");
        }
        assertEquals(2, response.status() / 100, response.body());
        ConfigMap writtenItem = ConfigMap.of(response.json());
        assertEquals(item.count(), writtenItem.count());
        acknowledgedItems.put(item.name(), writtenItem);
    }

    private void delete(ConfigMap item) {
        Response response = server.sendWithRetry("DELETE", path(item), "");
        assertTrue(
                response.status() == 200 || response.status() == 404 && response.retried(),
                response.body());
        acknowledgedItems.remove(item.name());
    }
}
