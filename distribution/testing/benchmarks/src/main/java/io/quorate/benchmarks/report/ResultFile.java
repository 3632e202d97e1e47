package io.quorate.benchmarks.report;

import static java.util.Objects.requireNonNull;

import io.quorate.api.common.JsonReader;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A parsed JSON result file.
 *
 * @param name the file name without its extension
 * @param metadata the run's metadata; empty for storage benchmarks
 * @param storageResults the results of a storage benchmark by name; otherwise empty
 */
public record ResultFile(
        String name,
        Map<String, String> metadata,
        List<Row> rows,
        List<LatencyDistribution> distributions,
        List<TimeSeries> timeSeries,
        Map<String, Double> storageResults) {
    /**
     * One metric over all rounds.
     *
     * @param values the per-round values by server
     * @param ratios the per-round ratios of the first server to the second
     */
    public record Row(
            String operation,
            String loadLabel,
            String metric,
            Map<String, List<Double>> values,
            List<Double> ratios) {
        String label() {
            return loadLabel.isEmpty() ? operation : operation + ", " + loadLabel;
        }

        boolean hasMetric(Report.Metric expected) {
            return metric.equals(expected.label());
        }
    }

    /** The latency at one quantile. */
    public record QuantileLatency(double quantile, double micros) {}

    public record LatencyDistribution(
            String operation, String loadLabel, String server, List<QuantileLatency> points) {}

    /** Latency of the puts scheduled in one second of a run. */
    public record Sample(int second, double p50Micros, double p99Micros) {}

    /** Put latency over time. */
    public record TimeSeries(String loadLabel, String server, List<Sample> samples) {}

    /** Reads all result files in a directory, sorted by name. */
    public static List<ResultFile> readAll(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            List<ResultFile> resultFiles = new ArrayList<>();
            List<Path> jsonFiles =
                    files.filter(file -> file.toString().endsWith(".json")).sorted().toList();
            for (Path file : jsonFiles) resultFiles.add(read(file));
            return resultFiles;
        }
    }

    static ResultFile read(Path file) throws IOException {
        String name = file.getFileName().toString().replace(".json", "");
        try {
            return parse(name, Files.readString(file));
        } catch (IllegalArgumentException | ClassCastException | NullPointerException e) {
            throw new IOException(file + " is not a benchmark result file: " + e.getMessage(), e);
        }
    }

    static ResultFile parse(String name, String text) {
        Map<String, Object> file = asObject(JsonReader.parse(text));
        if (!file.containsKey("results")) {
            Map<String, Double> storageResults = new LinkedHashMap<>();
            file.forEach((metric, value) -> storageResults.put(metric, (Double) value));
            return new ResultFile(name, Map.of(), List.of(), List.of(), List.of(), storageResults);
        }
        Map<String, String> metadata = new LinkedHashMap<>();
        file.forEach((key, value) -> {
            if (value instanceof String string) metadata.put(key, string);
        });
        List<Row> rows = asList(file.get("results")).stream().map(ResultFile::parseRow).toList();
        List<LatencyDistribution> distributions =
                asList(file.get("latency_distributions")).stream()
                        .map(ResultFile::parseDistribution)
                        .toList();
        List<TimeSeries> timeSeries =
                asList(file.getOrDefault("time_series", List.of())).stream()
                        .map(ResultFile::parseTimeSeries)
                        .toList();
        return new ResultFile(name, metadata, rows, distributions, timeSeries, Map.of());
    }

    private static Row parseRow(Object json) {
        Map<String, Object> row = asObject(json);
        Map<String, List<Double>> values = new LinkedHashMap<>();
        asObject(row.get("values"))
                .forEach((server, serverValues) -> values.put(server, asNumbers(serverValues)));
        return new Row(
                asString(row.get("operation")),
                asString(row.get("load")),
                asString(row.get("metric")),
                values,
                asNumbers(row.getOrDefault("ratio", List.of())));
    }

    private static LatencyDistribution parseDistribution(Object json) {
        Map<String, Object> distribution = asObject(json);
        List<QuantileLatency> points = new ArrayList<>();
        for (Object point : asList(distribution.get("quantiles_us"))) {
            List<Double> pair = asNumbers(point);
            points.add(new QuantileLatency(pair.get(0), pair.get(1)));
        }
        return new LatencyDistribution(
                asString(distribution.get("operation")),
                asString(distribution.get("load")),
                asString(distribution.get("server")),
                points);
    }

    private static TimeSeries parseTimeSeries(Object json) {
        Map<String, Object> series = asObject(json);
        List<Sample> samples =
                asList(series.get("second_p50_p99_us")).stream()
                        .map(ResultFile::asNumbers)
                        .map(values ->
                                new Sample(values.get(0).intValue(), values.get(1), values.get(2)))
                        .toList();
        return new TimeSeries(
                asString(series.get("load")), asString(series.get("server")), samples);
    }

    private static List<Double> asNumbers(Object json) {
        return asList(json).stream().map(number -> (Double) number).toList();
    }

    @SuppressWarnings("unchecked")
    private static Map<String, Object> asObject(@Nullable Object json) {
        return (Map<String, Object>) requireNonNull(json);
    }

    @SuppressWarnings("unchecked")
    private static List<Object> asList(@Nullable Object json) {
        return (List<Object>) requireNonNull(json);
    }

    private static String asString(@Nullable Object json) {
        return (String) requireNonNull(json);
    }
}
