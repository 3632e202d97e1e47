package io.quorate.benchmarks.process;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * What a member tells of itself.
 *
 * @param lines in the text format of Prometheus
 */
public record MetricsSnapshot(List<String> lines) {
    /** The page of the member whose clients connect to that port. */
    public static MetricsSnapshot scrape(int port) throws IOException {
        URI uri = URI.create("http://127.0.0.1:" + port + "/metrics");
        try (BufferedReader lines =
                new BufferedReader(
                        new InputStreamReader(uri.toURL().openStream(), StandardCharsets.UTF_8))) {
            return new MetricsSnapshot(lines.lines().toList());
        }
    }

    /**
     * The value of a metric without labels.
     *
     * @throws IllegalArgumentException when there is none of that name
     */
    public double value(String metric) {
        String prefix = metric + " ";
        return lines.stream()
                .filter(line -> line.startsWith(prefix))
                .mapToDouble(line -> Double.parseDouble(line.substring(prefix.length()).trim()))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("no metric " + metric));
    }
}
