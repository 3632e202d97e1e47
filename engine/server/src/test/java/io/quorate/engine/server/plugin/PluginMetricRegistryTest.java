package io.quorate.engine.server.plugin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.spi.plugin.Plugin;
import io.quorate.spi.plugin.PluginMetrics;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;

class PluginMetricRegistryTest {
    private record Provider(String name, String description) implements Plugin {}

    private final PluginMetricRegistry registry = new PluginMetricRegistry();
    private final PluginMetrics metrics = registry.of(new Provider("a-b", ""));

    @Test
    void metricsArePublishedUnderPluginName() throws IOException {
        metrics.counter("c_total", "", "x", "1", "y", "\"").add(2);
        metrics.counter("c_total", "", "y", "\"", "x", "1").increment();
        metrics.counter("c_total", "", "y", "\"", "x", "1").add(-1);
        metrics.gauge("g", "", () -> 1.5);
        metrics.histogram("h", "", new double[] {1}).observe(2);
        assertEquals(
                List.of(
                        "c_total{x=\"1\",y=\"\\\"\"} 3",
                        "g 1.5",
                        "h_bucket{le=\"1\"} 0",
                        "h_bucket{le=\"+Inf\"} 1",
                        "h_sum 2",
                        "h_count 1"),
                samples());
    }

    @Test
    void metricsThatWouldInvalidateScrapeAreRejected() throws IOException {
        metrics.histogram("h", "", new double[0]);
        List<String> before = samples();
        for (Executable registration :
                List.<Executable>of(
                        () -> metrics.counter("a.b", ""),
                        () -> metrics.counter("c", "", "odd"),
                        () -> metrics.counter("c", "", "x", "1", "x", "2"),
                        () -> metrics.counter("c", "", "__name__", "x"),
                        () -> metrics.counter("h", ""),
                        () -> metrics.counter("h_count", ""),
                        () -> metrics.histogram("i", "", new double[0], "le", "1"),
                        () -> metrics.histogram("i", "", new double[] {1, 1}),
                        () -> metrics.histogram("i", "", new double[] {Double.POSITIVE_INFINITY}),
                        () ->
                                registry.of(new Provider("a", ""))
                                        .histogram("b_h", "", new double[0]))) {
            assertThrows(IllegalArgumentException.class, registration);
        }
        assertEquals(before, samples());
    }

    @Test
    void seriesBeyondLimitAreDiscarded() throws IOException {
        metrics.histogram("h", "", new double[] {1, 2});
        for (int i = 0; i < 2 * PluginMetrics.MAX_SERIES; i++) {
            metrics.gauge("closed", "", () -> 0, "key", "k" + i).close();
            metrics.counter("c", "", "key", "k" + i).increment();
        }
        assertEquals(PluginMetrics.MAX_SERIES, samples().size());
    }

    @Test
    void closingReplacedGaugeKeepsItsSuccessor() throws IOException {
        PluginMetrics.Gauge first = metrics.gauge("g", "", () -> 1);
        PluginMetrics.Gauge second = metrics.gauge("g", "", () -> 2);
        first.close();
        assertEquals(List.of("g 2"), samples());
        second.close();
        assertEquals(List.of(), samples());
    }

    @Test
    void scrapeCompletesIfGaugesThrowOrHang() throws IOException {
        var release = new CompletableFuture<Double>();
        metrics.gauge(
                "a",
                "",
                () -> {
                    throw new NoClassDefFoundError();
                });
        metrics.gauge("b", "", () -> 1);
        metrics.gauge("c", "", release::join);
        metrics.counter("d", "").increment();
        assertEquals(List.of("a NaN", "b 1", "c NaN", "d 1"), samples());
        release.complete(0.0);
    }

    private List<String> samples() throws IOException {
        var text = new StringBuilder();
        registry.registry().writeText(text);
        String prefix = "quorate_plugin_a_b_";
        return text.toString()
                .lines()
                .filter(line -> line.startsWith(prefix))
                .map(line -> line.substring(prefix.length()))
                .toList();
    }
}
