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
        List<Curve> curves,
        List<TimeSeries> timeSeries,
        Map<String, Double> storageResults) {
    /**
     * One metric over all rounds.
     *
     * @param values the per-round values by server
     * @param ratios the per-round ratios of the first server to the second
     */
    public record Row(
            String title,
            String setup,
            String metric,
            Map<String, List<Double>> values,
            List<Double> ratios) {
        String label() {
            return setup.isEmpty() ? title : title + ", " + setup;
        }

        boolean hasMetric(Report.Metric expected) {
            return metric.equals(expected.label());
        }
    }

    /** The latency at one quantile. */
    public record Point(double quantile, double micros) {}

    public record Curve(String title, String setup, String server, List<Point> points) {}

    /** Latency of the puts scheduled in one second of a run. */
    public record Sample(int second, double p50Micros, double p99Micros) {}

    /** Put latency over time. */
    public record TimeSeries(String setup, String server, List<Sample> samples) {}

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
        Map<String, Object> file = object(JsonReader.parse(text));
        if (!file.containsKey("rows")) {
            Map<String, Double> storageResults = new LinkedHashMap<>();
            file.forEach((metric, value) -> storageResults.put(metric, (Double) value));
            return new ResultFile(name, Map.of(), List.of(), List.of(), List.of(), storageResults);
        }
        Map<String, String> metadata = new LinkedHashMap<>();
        file.forEach((key, value) -> {
            if (value instanceof String string) metadata.put(key, string);
        });
        List<Row> rows = list(file.get("rows")).stream().map(ResultFile::row).toList();
        List<Curve> curves = list(file.get("curves")).stream().map(ResultFile::curve).toList();
        List<TimeSeries> timeSeries =
                list(file.getOrDefault("time_series", List.of())).stream()
                        .map(ResultFile::parseTimeSeries)
                        .toList();
        return new ResultFile(name, metadata, rows, curves, timeSeries, Map.of());
    }

    private static Row row(Object json) {
        Map<String, Object> row = object(json);
        Map<String, List<Double>> values = new LinkedHashMap<>();
        object(row.get("values"))
                .forEach((server, serverValues) -> values.put(server, numbers(serverValues)));
        return new Row(
                string(row.get("title")),
                string(row.get("setup")),
                string(row.get("metric")),
                values,
                numbers(row.getOrDefault("ratio", List.of())));
    }

    private static Curve curve(Object json) {
        Map<String, Object> curve = object(json);
        List<Point> points = new ArrayList<>();
        for (Object point : list(curve.get("share_us"))) {
            List<Double> pair = numbers(point);
            points.add(new Point(pair.get(0), pair.get(1)));
        }
        return new Curve(
                string(curve.get("title")),
                string(curve.get("setup")),
                string(curve.get("server")),
                points);
    }

    private static TimeSeries parseTimeSeries(Object json) {
        Map<String, Object> series = object(json);
        List<Sample> samples =
                list(series.get("second_p50_p99_us")).stream()
                        .map(ResultFile::numbers)
                        .map(values ->
                                new Sample(values.get(0).intValue(), values.get(1), values.get(2)))
                        .toList();
        return new TimeSeries(string(series.get("setup")), string(series.get("server")), samples);
    }

    private static List<Double> numbers(Object json) {
        return list(json).stream().map(number -> (Double) number).toList();
    }

    @SuppressWarnings("unchecked")
    private static Map<String, Object> object(@Nullable Object json) {
        return (Map<String, Object>) requireNonNull(json);
    }

    @SuppressWarnings("unchecked")
    private static List<Object> list(@Nullable Object json) {
        return (List<Object>) requireNonNull(json);
    }

    private static String string(@Nullable Object json) {
        return (String) requireNonNull(json);
    }
}
