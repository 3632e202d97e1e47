package io.quorate.benchmarks.process;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * One scrape of a member's {@code /metrics} endpoint.
 *
 * @param lines the response in Prometheus text format
 */
public record MetricsSnapshot(List<String> lines) {
    /** Scrapes the member that listens on this loopback client port. */
    public static MetricsSnapshot scrape(int port) throws IOException {
        URI uri = URI.create("http://127.0.0.1:" + port + "/metrics");
        try (BufferedReader lines =
                new BufferedReader(
                        new InputStreamReader(uri.toURL().openStream(), StandardCharsets.UTF_8))) {
            return new MetricsSnapshot(lines.lines().toList());
        }
    }

    /**
     * Returns the value of a metric without labels.
     *
     * @throws IllegalArgumentException if the metric is missing
     */
    public double value(String metric) {
        String prefix = metric + " ";
        return lines.stream()
                .filter(line -> line.startsWith(prefix))
                .mapToDouble(line -> Double.parseDouble(line.substring(prefix.length()).trim()))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("metric not found: " + metric));
    }
}
