package io.quorate.e2e.monitoring;

import static io.quorate.e2e.framework.ReleaseArtifacts.valueAt;
import static io.quorate.e2e.monitoring.MonitoringFiles.listAt;

import static org.junit.jupiter.api.Assertions.assertEquals;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Processes;
import io.quorate.testing.Wait;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** A Prometheus process, and a client of its query API. */
final class PrometheusServer implements AutoCloseable {
    private final String address = "127.0.0.1:" + Member.freePort();
    private final HttpClient client =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final Path logFile;
    private final Process process;

    /** One element of an instant vector. */
    record Sample(Map<?, ?> labels, double value) {}

    /** Starts the server. Its data and log are kept next to the configuration file. */
    PrometheusServer(Path config) throws IOException {
        logFile = config.resolveSibling("log");
        process =
                new ProcessBuilder(
                                Binaries.prometheus().toString(),
                                "--config.file=" + config,
                                "--storage.tsdb.path=" + config.resolveSibling("data"),
                                "--web.listen-address=" + address)
                        .redirectErrorStream(true)
                        .redirectOutput(logFile.toFile())
                        .start();
    }

    void awaitReady() {
        Wait.until(() -> log().contains("Server is ready to receive web requests"), this::log);
    }

    /** Evaluates an expression at the current time. */
    List<Sample> query(String expression) {
        String path = "/api/v1/query?query=" + URLEncoder.encode(expression, UTF_8);
        try {
            HttpResponse<String> response =
                    client.send(
                            HttpRequest.newBuilder(URI.create("http://" + address + path)).build(),
                            HttpResponse.BodyHandlers.ofString());
            assertEquals(200, response.statusCode(), () -> expression + ": " + response.body());
            return listAt(MonitoringFiles.parse(response.body()), "data", "result").stream()
                    .map(PrometheusServer::toSample)
                    .toList();
        } catch (IOException | InterruptedException e) {
            throw new AssertionError(log(), e);
        }
    }

    private static Sample toSample(Object result) {
        String value = (String) listAt(result, "value").getLast();
        return new Sample(
                (Map<?, ?>) valueAt(result, "metric"),
                Double.parseDouble(value.replace("Inf", "Infinity")));
    }

    private String log() {
        try {
            return Files.readString(logFile);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        Processes.kill(process);
        client.shutdownNow();
    }
}
