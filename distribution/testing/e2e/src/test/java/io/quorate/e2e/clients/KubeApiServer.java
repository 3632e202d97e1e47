package io.quorate.e2e.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.JsonReader;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Processes;
import io.quorate.testing.Certificates;
import io.quorate.testing.Wait;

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
public final class KubeApiServer implements AutoCloseable {
    static final String CONFIG_MAPS_PATH = "/api/v1/namespaces/default/configmaps";

    private final String token = UUID.randomUUID().toString();
    private final int port = Member.freePort();
    private final Path logFile;
    private final Process process;
    private final HttpClient http;

    /**
     * An HTTP response.
     *
     * @param retried whether an earlier attempt failed, in which case it may still have been
     *     applied
     */
    public record Response(int status, String body, boolean retried) {
        public Object json() {
            return JsonReader.parse(body);
        }
    }

    /**
     * A ConfigMap of the workload. Its {@code count} is the number of times that it has been
     * updated.
     */
    record ConfigMap(String name, int count, String resourceVersion) {
        static ConfigMap of(Object json) {
            return new ConfigMap(
                    (String) valueAt(json, "metadata", "name"),
                    Integer.parseInt((String) valueAt(json, "data", "count")),
                    (String) valueAt(json, "metadata", "resourceVersion"));
        }
    }

    /** The ConfigMaps at one resource version, by name. */
    record ConfigMapList(Map<String, ConfigMap> items, String resourceVersion) {}

    /**
     * Starts the process.
     *
     * @param certificates must have issued a certificate named "apiserver"
     */
    public KubeApiServer(
            Path executable, Path directory, Certificates certificates, String endpoints)
            throws Exception {
        Path tokenFile =
                Files.writeString(
                        directory.resolve("tokens.csv"), token + ",load,1,system:masters\n");
        String certificate = certificates.certificate("apiserver");
        String key = certificates.key("apiserver");
        logFile = directory.resolve("log");
        http =
                HttpClient.newBuilder()
                        .sslContext(certificates.clientSslContext())
                        .version(HttpClient.Version.HTTP_1_1)
                        .build();
        process =
                new ProcessBuilder(
                                executable.toString(),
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
                                "--token-auth-file=" + tokenFile,
                                "--service-account-issuer=https://localhost",
                                "--service-account-key-file=" + certificate,
                                "--service-account-signing-key-file=" + key,
                                "--service-cluster-ip-range=10.0.0.0/24")
                        .redirectErrorStream(true)
                        .redirectOutput(logFile.toFile())
                        .start();
    }

    /** Returns the value at a path in parsed JSON, or null if the last field is missing. */
    static Object valueAt(Object json, String... path) {
        Object node = json;
        for (String name : path) node = ((Map<?, ?>) node).get(name);
        return node;
    }

    /** Returns a kubeconfig for an administrator. */
    public String kubeconfig(Certificates certificates) {
        return """
        apiVersion: v1
        kind: Config
        current-context: test
        contexts: [{name: test, context: {cluster: test, user: test}}]
        clusters: [{name: test, cluster: {server: "https://127.0.0.1:%d", certificate-authority: "%s"}}]
        users: [{name: test, user: {token: "%s"}}]
        """
                .formatted(port, certificates.ca(), token);
    }

    public void awaitReady() {
        for (String path : List.of("/readyz", "/api/v1/namespaces/default")) {
            Wait.until(
                    () -> sendWithRetry("GET", path, "").status() == 200, () -> "; see " + logFile);
        }
    }

    /**
     * Sends a request, retrying on connection errors and on status 429 or above. The body is JSON,
     * and for PATCH a JSON merge patch.
     */
    public Response sendWithRetry(String method, String path, String body) {
        String type = method.equals("PATCH") ? "application/merge-patch+json" : "application/json";
        HttpRequest request =
                HttpRequest.newBuilder(URI.create("https://127.0.0.1:" + port + path))
                        .header("Authorization", "Bearer " + token)
                        .header("Content-Type", type)
                        .method(method, BodyPublishers.ofString(body))
                        .build();
        List<Response> responses = new ArrayList<>();
        Wait.until(
                () -> {
                    assertTrue(process.isAlive(), "the API server exited; see " + logFile);
                    responses.add(sendOnce(request, !responses.isEmpty()));
                    return responses.getLast().status() < 429;
                },
                () -> ": " + request + " got " + responses.getLast() + "; see " + logFile);
        return responses.getLast();
    }

    private Response sendOnce(HttpRequest request, boolean retried) {
        try {
            HttpResponse<String> httpResponse = http.send(request, BodyHandlers.ofString());
            return new Response(httpResponse.statusCode(), httpResponse.body(), retried);
        } catch (IOException e) {
            return new Response(503, e.toString(), retried);
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    /** Lists with pagination, and restarts if a compaction expires the continue token. */
    ConfigMapList list(String selector) {
        Map<String, ConfigMap> items = new TreeMap<>();
        String continueToken = "";
        while (true) {
            Response response =
                    sendWithRetry(
                            "GET",
                            CONFIG_MAPS_PATH
                                    + "?limit=20&labelSelector="
                                    + selector
                                    + "&continue="
                                    + continueToken,
                            "");
            if (response.status() == 410) return list(selector);
            assertEquals(200, response.status(), response.body());
            Object page = response.json();
            ((List<?>) valueAt(page, "items"))
                    .stream().map(ConfigMap::of).forEach(item -> items.put(item.name(), item));
            continueToken = (String) valueAt(page, "metadata", "continue");
            if (continueToken == null) {
                return new ConfigMapList(
                        items, (String) valueAt(page, "metadata", "resourceVersion"));
            }
        }
    }

    /** Watches for one second and returns the events after a resource version. */
    List<Object> watch(String selector, String resourceVersion) {
        Response response =
                sendWithRetry(
                        "GET",
                        CONFIG_MAPS_PATH
                                + "?watch=1&timeoutSeconds=1&labelSelector="
                                + selector
                                + "&resourceVersion="
                                + resourceVersion,
                        "");
        assertEquals(200, response.status(), response.body());
        return response.body().lines().map(JsonReader::parse).toList();
    }

    @Override
    public void close() {
        http.shutdownNow();
        Processes.kill(process);
    }
}
