package io.quorate.e2e.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.JsonReader;
import io.quorate.e2e.framework.Certificates;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Processes;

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

/** A kube-apiserver process and a client for it. Thread-safe. */
final class KubeApiServer implements AutoCloseable {
    static final String CONFIG_MAPS = "/api/v1/namespaces/default/configmaps";

    private final String token = UUID.randomUUID().toString();
    private final int port = Member.freePort();
    private final Path log;
    private final Process process;
    private final HttpClient http;

    /**
     * An HTTP response.
     *
     * @param retried whether an earlier attempt failed, in which case it may still have been
     *     applied
     */
    record Reply(int status, String body, boolean retried) {
        Object json() {
            return JsonReader.parse(body);
        }
    }

    /** A ConfigMap of the workload, which counts its own updates. */
    record Item(String name, int count, String version) {
        static Item of(Object json) {
            return new Item(
                    (String) get(json, "metadata", "name"),
                    Integer.parseInt((String) get(json, "data", "count")),
                    (String) get(json, "metadata", "resourceVersion"));
        }
    }

    /** The items at one resource version, by name. */
    record Listing(Map<String, Item> items, String version) {}

    /**
     * Starts the process.
     *
     * @param certificates must have issued a certificate named "apiserver"
     */
    KubeApiServer(Path program, Path directory, Certificates certificates, String endpoints)
            throws Exception {
        Path tokens =
                Files.writeString(
                        directory.resolve("tokens.csv"), token + ",load,1,system:masters\n");
        String certificate = certificates.certificate("apiserver");
        String key = certificates.key("apiserver");
        log = directory.resolve("log");
        http =
                HttpClient.newBuilder()
                        .sslContext(certificates.trustingContext())
                        .version(HttpClient.Version.HTTP_1_1)
                        .build();
        process =
                new ProcessBuilder(
                                program.toString(),
                                "--etcd-servers=" + endpoints,
                                "--etcd-cafile=" + certificates.ca(),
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

    /** Returns the value at a path in parsed JSON, or null if the last field is missing. */
    static Object get(Object json, String... path) {
        Object node = json;
        for (String name : path) node = ((Map<?, ?>) node).get(name);
        return node;
    }

    void awaitReady() {
        for (String path : List.of("/readyz", "/api/v1/namespaces/default")) {
            Cluster.await(() -> call("GET", path, "").status() == 200, () -> "; see " + log);
        }
    }

    /** Sends a request, retrying on connection errors and on status 429 or above. */
    Reply call(String method, String path, String body) {
        HttpRequest request = request(path).method(method, BodyPublishers.ofString(body)).build();
        List<Reply> replies = new ArrayList<>();
        Cluster.await(
                () -> {
                    assertTrue(process.isAlive(), "the API server exited; see " + log);
                    replies.add(attempt(request, !replies.isEmpty()));
                    return replies.getLast().status() < 429;
                },
                () -> ": " + request + " got " + replies.getLast() + "; see " + log);
        return replies.getLast();
    }

    private Reply attempt(HttpRequest request, boolean retried) {
        try {
            HttpResponse<String> response = http.send(request, BodyHandlers.ofString());
            return new Reply(response.statusCode(), response.body(), retried);
        } catch (IOException e) {
            return new Reply(503, e.toString(), retried);
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    /** Lists with pagination, and restarts if a compaction expires the continue token. */
    Listing list(String selector) {
        Map<String, Item> items = new TreeMap<>();
        String continueToken = "";
        while (true) {
            Reply reply =
                    call(
                            "GET",
                            CONFIG_MAPS
                                    + "?limit=20&labelSelector="
                                    + selector
                                    + "&continue="
                                    + continueToken,
                            "");
            if (reply.status() == 410) return list(selector);
            assertEquals(200, reply.status(), reply.body());
            Object page = reply.json();
            ((List<?>) get(page, "items"))
                    .stream().map(Item::of).forEach(item -> items.put(item.name(), item));
            continueToken = (String) get(page, "metadata", "continue");
            if (continueToken == null) {
                return new Listing(items, (String) get(page, "metadata", "resourceVersion"));
            }
        }
    }

    /** Watches for one second and returns the events after a resource version. */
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
