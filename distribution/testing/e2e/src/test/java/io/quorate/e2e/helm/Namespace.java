package io.quorate.e2e.helm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.clients.KubeApiServer;
import io.quorate.e2e.clients.KubeApiServer.Response;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A Kubernetes namespace, with the operations of kubectl and Helm. A resource is named like {@code
 * pods} or {@code pods/etcd-0}. Thread-safe.
 */
final class Namespace {
    private static final Path REPOSITORY = Path.of(System.getProperty("quorate.base", ""));
    static final Path CHART = REPOSITORY.resolve("distribution/packaging/helm/quorate");

    private static final Map<String, String> API_GROUPS =
            Map.of(
                    "statefulsets", "apps",
                    "certificates", "cert-manager.io",
                    "servicemonitors", "monitoring.coreos.com",
                    "prometheusrules", "monitoring.coreos.com");

    private final KubeApiServer apiServer;
    private final Path kubeconfig;
    private final String name;

    Namespace(KubeApiServer apiServer, Path kubeconfig, String name) {
        this.apiServer = apiServer;
        this.kubeconfig = kubeconfig;
        this.name = name;
        send(
                "POST",
                "/api/v1/namespaces",
                """
                {"metadata": {"name": "%s", "labels": {"pod-security.kubernetes.io/enforce": "restricted"}}}
                """
                        .formatted(name));
    }

    /** Sends a request for a resource in this namespace, or for an absolute path. */
    Response trySend(String method, String resource, String body) {
        String group = API_GROUPS.get(resource.split("[/?]")[0]);
        String prefix = (group == null ? "/api" : "/apis/" + group) + "/v1/namespaces/" + name;
        String path = resource.startsWith("/") ? resource : prefix + "/" + resource;
        return apiServer.sendWithRetry(method, path, body);
    }

    /** Sends a request that must succeed. */
    Json send(String method, String resource, String body) {
        Response response = trySend(method, resource, body);
        assertTrue(response.status() < 300, () -> method + " " + resource + ": " + response);
        return new Json(response.json());
    }

    Json get(String resource) {
        return send("GET", resource, "");
    }

    Optional<Json> find(String resource) {
        Response response = trySend("GET", resource, "");
        if (response.status() == 404) return Optional.empty();
        assertEquals(200, response.status(), response::body);
        return Optional.of(new Json(response.json()));
    }

    List<Json> list(String resource) {
        return get(resource).list("items");
    }

    /** Installs the chart as the release {@code etcd}, with values in YAML. */
    Exec.Result install(String values) {
        return helm(values, "install", "etcd", CHART.toString(), "--values=-");
    }

    /** Changes some values of that release, given in the syntax of {@code --set}. */
    Exec.Result upgrade(String values) {
        return helm(
                "",
                "upgrade",
                "etcd",
                CHART.toString(),
                "--reset-then-reuse-values",
                "--set",
                values);
    }

    Exec.Result helm(String stdin, String... arguments) {
        List<String> command = new ArrayList<>(List.of(Binaries.helm().toString()));
        command.addAll(List.of(arguments));
        Map<String, String> environment =
                Map.of(
                        "KUBECONFIG", kubeconfig.toString(),
                        "HELM_NAMESPACE", name,
                        "HOME", kubeconfig.getParent().toString());
        return Exec.run(command, environment, stdin);
    }

    /** Returns the output of a command that must have succeeded. */
    static String succeeded(Exec.Result result) {
        assertEquals(0, result.exitCode(), result::toString);
        return result.stdout();
    }

    /** Asserts that a command has failed with a message. */
    static void assertFailed(String message, Exec.Result result) {
        assertTrue(
                result.exitCode() != 0 && result.stderr().contains(message),
                () -> "expected \"" + message + "\", but got " + result);
    }
}
