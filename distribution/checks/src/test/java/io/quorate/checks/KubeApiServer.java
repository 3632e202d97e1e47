package io.quorate.checks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.text.JsonReader;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;

/** The process of a kube-apiserver, and a client of it. Any thread. */
final class KubeApiServer implements AutoCloseable {
    static final String CONFIG_MAPS = "/api/v1/namespaces/default/configmaps";

    private final String token = UUID.randomUUID().toString();
    private final int port = Member.freePort();
    private final Path log;
    private final Process process;
    private final HttpClient http;

    /**
     * An answer that is not a failure of the server.
     *
     * @param repeated whether an attempt before it has failed, which may have been done all the
     *     same
     */
    record Reply(int status, String body, boolean repeated) {
        Object json() {
            return JsonReader.parse(body);
        }
    }

    /** A config map of the load: it counts its own updates. */
    record Item(String name, int count, String version) {
        static Item of(Object json) {
            return new Item(
                    (String) at(json, "metadata", "name"),
                    Integer.parseInt((String) at(json, "data", "count")),
                    (String) at(json, "metadata", "resourceVersion"));
        }
    }

    /** The items of one moment, by name. */
    record Listing(Map<String, Item> items, String version) {}

    /**
     * @param keys has issued "apiserver"
     */
    KubeApiServer(Path program, Path folder, Certificates keys, String endpoints) throws Exception {
        Path tokens =
                Files.writeString(folder.resolve("tokens.csv"), token + ",load,1,system:masters\n");
        String certificate = keys.certificate("apiserver");
        String key = keys.key("apiserver");
        log = folder.resolve("log");
        http =
                HttpClient.newBuilder()
                        .sslContext(keys.trust())
                        .version(HttpClient.Version.HTTP_1_1)
                        .build();
        process =
                new ProcessBuilder(
                                program.toString(),
                                "--etcd-servers=" + endpoints,
                                "--etcd-cafile=" + keys.ca(),
                                "--etcd-certfile=" + certificate,
                                "--etcd-keyfile=" + key,
                                "--etcd-compaction-interval=3s",
                                "--bind-address=127.0.0.1",
                                "--advertise-address=127.0.0.1",
                                "--endpoint-reconciler-type=none",
                                "--secure-port=" + port,
                                "--tls-cert-file=" + certificate,
                                "--tls-private-key-file=" + key,
                                "--token-auth-file=" + tokens,
                                "--service-account-issuer=https://localhost",
                                "--service-account-key-file=" + certificate,
                                "--service-account-signing-key-file=" + key,
                                "--service-cluster-ip-range=10.0.0.0/24")
                        .redirectErrorStream(true)
                        .redirectOutput(log.toFile())
                        .start();
    }

    /** What stands at a path of names in parsed JSON; null where the last is missing. */
    static Object at(Object json, String... path) {
        Object found = json;
        for (String name : path) found = ((Map<?, ?>) found).get(name);
        return found;
    }

    void awaitReady() {
        for (String page : List.of("/readyz", "/api/v1/namespaces/default")) {
            Cluster.until(() -> call("GET", page, "").status() == 200, () -> "; see " + log);
        }
    }

    /** Makes a call, again and again while the server fails at it. */
    Reply call(String method, String path, String body) {
        HttpRequest request = request(path).method(method, BodyPublishers.ofString(body)).build();
        List<Reply> replies = new ArrayList<>();
        Cluster.until(
                () -> {
                    assertTrue(process.isAlive(), "the API server has ended; see " + log);
                    replies.add(attempt(request, !replies.isEmpty()));
                    return replies.getLast().status() < 429;
                },
                () -> ": " + request + " got " + replies.getLast() + "; see " + log);
        return replies.getLast();
    }

    private Reply attempt(HttpRequest request, boolean repeated) {
        try {
            HttpResponse<String> answer = http.send(request, BodyHandlers.ofString());
            return new Reply(answer.statusCode(), answer.body(), repeated);
        } catch (IOException e) {
            return new Reply(503, e.toString(), repeated);
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    /** Lists page by page; begins again when a compaction has come between two pages. */
    Listing list(String selector) {
        Map<String, Item> items = new TreeMap<>();
        String next = "";
        while (true) {
            Reply reply =
                    call(
                            "GET",
                            CONFIG_MAPS
                                    + "?limit=20&labelSelector="
                                    + selector
                                    + "&continue="
                                    + next,
                            "");
            if (reply.status() == 410) return list(selector);
            assertEquals(200, reply.status(), reply.body());
            Object page = reply.json();
            ((List<?>) at(page, "items"))
                    .stream().map(Item::of).forEach(item -> items.put(item.name(), item));
            next = (String) at(page, "metadata", "continue");
            if (next == null) {
                return new Listing(items, (String) at(page, "metadata", "resourceVersion"));
            }
        }
    }

    /** The events after a version, for a second. */
    List<Object> watch(String selector, String version) {
        Reply reply =
                call(
                        "GET",
                        CONFIG_MAPS
                                + "?watch=1&timeoutSeconds=1&labelSelector="
                                + selector
                                + "&resourceVersion="
                                + version,
                        "");
        assertEquals(200, reply.status(), reply.body());
        return reply.body().lines().map(JsonReader::parse).toList();
    }

    private HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(URI.create("https://127.0.0.1:" + port + path))
                .header("Authorization", "Bearer " + token)
                .header("Content-Type", "application/json");
    }

    @Override
    public void close() {
        http.shutdownNow();
        Processes.kill(process);
    }
}
