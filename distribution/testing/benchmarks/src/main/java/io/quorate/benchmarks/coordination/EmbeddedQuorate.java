package io.quorate.benchmarks.coordination;

import io.quorate.api.client.Client;
import io.quorate.server.QuorateServer;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A member with its default settings and no client port, and its in-process client. */
final class EmbeddedQuorate implements Coordinator {
    private final Client client;

    EmbeddedQuorate(int index, Path directory, int[] ports) {
        List<String> cluster = new ArrayList<>();
        int count = ports.length / Instance.PORTS_EACH;
        for (int i = 0; i < count; i++) cluster.add("m" + i + "=" + url(ports[i]));
        QuorateServer server =
                QuorateServer.builder()
                        .set("name", "m" + index)
                        .set("data-dir", directory)
                        .set("listen-peer-urls", url(ports[index]))
                        .set("initial-advertise-peer-urls", url(ports[index]))
                        .set("initial-cluster", cluster)
                        .set("listen-client-urls", "none")
                        .start();
        server.ready().join();
        client = server.client();
    }

    private static String url(int port) {
        return "http://127.0.0.1:" + port;
    }

    @Override
    public long logIndex() {
        return client.maintenance().status().getRaftIndex();
    }

    @Override
    public Operation lock(String name) {
        return () -> client.lock(name).close();
    }

    @Override
    public Operation put(String key) {
        return () -> client.kv().put(key, VALUE);
    }
}
