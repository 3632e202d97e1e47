package io.quorate.benchmarks.report;

import io.quorate.benchmarks.timing.Histogram;

import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/** Named results of one storage benchmark run, in measurement order. */
public final class StorageResults {
    private final Map<String, Double> values = new LinkedHashMap<>();

    /**
     * Adds a result.
     *
     * @param name ends with the unit, as in {@code put records/s}
     */
    public void add(String name, double value) {
        values.put(name, value);
        // Print immediately, because a run takes minutes.
        System.err.println(format(name, value));
    }

    public void addLatencies(String name, Histogram latencies) {
        add(name + " p50 us", latencies.quantile(0.5) / 1e3);
        add(name + " p99 us", latencies.quantile(0.99) / 1e3);
        add(name + " max us", latencies.max() / 1e3);
    }

    /** Adds {@code count} divided by the seconds elapsed since {@code startNanos}. */
    public void addRate(String name, long count, long startNanos) {
        add(name, count * 1e9 / (System.nanoTime() - startNanos));
    }

    public void addElapsedMillis(String name, long startNanos) {
        add(name, (System.nanoTime() - startNanos) / 1e6);
    }

    public void addMebibytes(String name, long bytes) {
        add(name, bytes / 1048576.0);
    }

    public String toTextTable() {
        return values.entrySet().stream()
                .map(value -> format(value.getKey(), value.getValue()) + "\n")
                .collect(Collectors.joining());
    }

    public String json() {
        return values.entrySet().stream()
                .map(value ->
                        String.format(
                                Locale.ROOT, "  \"%s\": %.3f", value.getKey(), value.getValue()))
                .collect(Collectors.joining(",\n", "{\n", "\n}\n"));
    }

    private static String format(String name, double value) {
        return String.format(Locale.ROOT, "%-34s %,14.1f", name, value);
    }
}
