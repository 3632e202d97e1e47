package io.quorate.benchmarks.report;

import io.quorate.api.common.JsonWriter;
import io.quorate.benchmarks.timing.Histogram;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * Collects the results of several rounds by server, operation, load profile and metric. With two
 * servers, it also computes the per-round ratios of the first to the second, and their range.
 */
public final class Report {
    public enum Metric {
        REQUESTS_PER_SECOND("requests/s", true),
        MEBIBYTES_PER_SECOND("MiB/s", true),
        P50("p50 us", false),
        P99("p99 us", false),
        P99_CORRECTED("p99 us corrected", false),
        P999("p99.9 us", false),
        MAX("max us", false),
        CPU_PER_REQUEST("server CPU us/request", false),
        CPU_UTILIZATION("CPU ms/s", false),
        SLOW_REQUESTS("requests over 100 ms", false),
        REJECTED("rejected requests/s", false),
        WATCHES("watches on the member", false),
        RSS("RSS MiB", false),
        PEAK_RSS("peak RSS MiB", false),
        PEAK_ANONYMOUS("peak anonymous MiB", false),
        CAPACITY("capacity", true),
        COMPLETED("completed", true),
        FAILED("failed", false),
        EXITS("members exited", false),
        ELECTIONS("elections", false),
        LOST_LEASES("leases lost", false),
        PEAK_IN_USE("peak in use MiB", false),
        PEAK_ON_DISK("peak on disk MiB", false),
        LOG_SYNCS("log fsyncs/request", false),
        COMMITS("state commits/s", false),
        DISK_WRITES("MiB written", false),
        MILLIS("ms", false),
        SERVER_CPU("server CPU ms", false),
        FIRST_RESPONSE("ms to first response", false),
        CPU_MILLIS("CPU ms to first response", false),
        LONGEST_GAP("longest gap ms", false),
        LOST_WRITES("ms of writes lost", false),
        PEAK_LAG("peak backup lag ms", false),
        REPLAY_SPEED("times the write speed", true),
        RELATIVE_THROUGHPUT("relative throughput", true);

        private final String label;
        private final boolean higherIsBetter;

        Metric(String label, boolean higherIsBetter) {
            this.label = label;
            this.higherIsBetter = higherIsBetter;
        }

        /** Returns the label with its unit, as used in tables and result files. */
        String label() {
            return label;
        }

        boolean higherIsBetter() {
            return higherIsBetter;
        }

        static Optional<Metric> fromLabel(String label) {
            return Arrays.stream(values()).filter(metric -> metric.label.equals(label)).findAny();
        }
    }

    /** Identifies a row by operation, load profile and metric. */
    record RowKey(String operation, String loadLabel, Metric metric) {
        String name() {
            return loadLabel.isEmpty() ? operation : operation + ", " + loadLabel;
        }
    }

    /** Identifies the latency distribution of one server over all rounds. */
    record DistributionKey(String operation, String loadLabel, String server) {}

    /** The quantiles that are stored for a latency distribution. */
    private static final double[] QUANTILES = {
        0, 0.1, 0.25, 0.5, 0.75, 0.9, 0.95, 0.98, 0.99, 0.995, 0.998, 0.999, 0.9995, 0.9999, 1
    };

    private final List<String> servers;
    private final Map<RowKey, Map<String, List<Double>>> rows = new LinkedHashMap<>();
    private final Map<DistributionKey, Histogram> distributions = new LinkedHashMap<>();
    private final List<ResultFile.TimeSeries> timeSeries = new ArrayList<>();

    public Report(List<String> servers) {
        this.servers = servers;
    }

    public void add(
            String server, String operation, String loadLabel, Metric metric, double value) {
        rows.computeIfAbsent(new RowKey(operation, loadLabel, metric), row -> new LinkedHashMap<>())
                .computeIfAbsent(server, name -> new ArrayList<>())
                .add(value);
    }

    /** Returns whether any result has been added for the server. */
    public boolean hasResultsFor(String server) {
        return rows.values().stream().anyMatch(values -> values.containsKey(server));
    }

    /**
     * Adds the latency quantiles of one round, and merges the histogram into the distribution over
     * all rounds.
     */
    public void addLatencies(
            String server, String operation, String loadLabel, Histogram latencies) {
        addQuantiles(server, operation, loadLabel, latencies);
        distributions
                .computeIfAbsent(
                        new DistributionKey(operation, loadLabel, server), key -> new Histogram())
                .add(latencies);
    }

    public void addQuantiles(
            String server, String operation, String loadLabel, Histogram latencies) {
        add(server, operation, loadLabel, Metric.P50, latencies.quantile(0.5) / 1e3);
        add(server, operation, loadLabel, Metric.P99, latencies.quantile(0.99) / 1e3);
        add(server, operation, loadLabel, Metric.P999, latencies.quantile(0.999) / 1e3);
        add(server, operation, loadLabel, Metric.MAX, latencies.max() / 1e3);
    }

    /** Stores a time series of put latencies, replacing that of an earlier round. */
    public void addTimeSeries(String server, String loadLabel, List<ResultFile.Sample> samples) {
        timeSeries.removeIf(
                series -> series.server().equals(server) && series.loadLabel().equals(loadLabel));
        timeSeries.add(new ResultFile.TimeSeries(loadLabel, server, samples));
        timeSeries.sort(Comparator.comparing(series -> servers.indexOf(series.server())));
    }

    /** Returns a text table with the median, minimum and maximum of each metric. */
    public String toTextTable() {
        int width = rows.keySet().stream().mapToInt(row -> row.name().length()).max().orElse(1);
        String rowFormat = "%-" + (width + 2) + "s %-24s";
        StringBuilder out = new StringBuilder();
        out.append(String.format(Locale.ROOT, rowFormat, "", ""));
        for (String server : servers) out.append(String.format(Locale.ROOT, "%-36s", server));
        if (servers.size() == 2) {
            out.append(servers.get(0)).append(" / ").append(servers.get(1));
        }
        out.append('\n');
        rows.forEach((row, values) -> {
            out.append(String.format(Locale.ROOT, rowFormat, row.name(), row.metric.label));
            int decimals = row.metric == Metric.RELATIVE_THROUGHPUT ? 3 : 1;
            for (String server : servers) {
                List<Double> serverValues = values.getOrDefault(server, List.of());
                out.append(
                        String.format(
                                Locale.ROOT,
                                "%-36s",
                                formatMedianAndRange(serverValues, decimals)));
            }
            if (servers.size() == 2) out.append(formatMedianAndRange(ratios(values), 2));
            out.append('\n');
        });
        return out.toString();
    }

    /**
     * Returns the results and latency distributions as JSON, which {@link ResultFile} reads.
     *
     * @param metadata the run's metadata, such as the command, machine and versions
     */
    public String json(Map<String, String> metadata) {
        StringBuilder out = new StringBuilder("{\n");
        metadata.forEach((name, value) ->
                out.append("  ")
                        .append(JsonWriter.quote(name))
                        .append(": ")
                        .append(JsonWriter.quote(value))
                        .append(",\n"));
        List<String> lines = new ArrayList<>();
        rows.forEach((row, values) -> lines.add(json(row, values)));
        out.append("  \"results\": [\n").append(String.join(",\n", lines)).append("\n  ],\n");
        if (!timeSeries.isEmpty()) {
            String joined = String.join(",\n", timeSeries.stream().map(Report::json).toList());
            out.append("  \"time_series\": [\n").append(joined).append("\n  ],\n");
        }
        lines.clear();
        distributions.forEach((key, latencies) -> lines.add(json(key, latencies)));
        out.append("  \"latency_distributions\": [");
        if (!lines.isEmpty()) out.append('\n').append(String.join(",\n", lines)).append("\n  ");
        return out.append("]\n}\n").toString();
    }

    private String json(RowKey row, Map<String, List<Double>> values) {
        StringBuilder out =
                new StringBuilder("    {\"operation\": ").append(JsonWriter.quote(row.operation));
        out.append(", \"load\": ").append(JsonWriter.quote(row.loadLabel));
        out.append(", \"metric\": ").append(JsonWriter.quote(row.metric.label));
        out.append(", \"values\": {");
        List<String> parts = new ArrayList<>();
        values.forEach((server, serverValues) ->
                parts.add(JsonWriter.quote(server) + ": " + formatNumbers(serverValues)));
        out.append(String.join(", ", parts)).append('}');
        List<Double> ratios = ratios(values);
        if (!ratios.isEmpty()) out.append(", \"ratio\": ").append(formatNumbers(ratios));
        return out.append('}').toString();
    }

    /** Formats a number with up to four decimal places. */
    static String formatNumber(double value) {
        if (!Double.isFinite(value)) {
            throw new IllegalArgumentException("not a finite number: " + value);
        }
        return String.format(Locale.ROOT, "%.4f", value).replaceAll("\\.?0+$", "");
    }

    private static String formatNumbers(List<Double> values) {
        List<String> formatted = new ArrayList<>();
        for (double value : values) formatted.add(formatNumber(value));
        return "[" + String.join(", ", formatted) + "]";
    }

    private static String json(DistributionKey key, Histogram latencies) {
        List<String> points = new ArrayList<>();
        for (double quantile : QUANTILES) {
            double micros = latencies.quantile(quantile) / 1e3;
            points.add("[" + formatNumber(quantile) + ", " + formatNumber(micros) + "]");
        }
        return String.format(
                Locale.ROOT,
                "    {\"operation\": %s, \"load\": %s, \"server\": %s, \"quantiles_us\": [%s]}",
                JsonWriter.quote(key.operation),
                JsonWriter.quote(key.loadLabel),
                JsonWriter.quote(key.server),
                String.join(", ", points));
    }

    private static String json(ResultFile.TimeSeries series) {
        List<String> samples =
                series.samples().stream()
                        .map(sample ->
                                formatNumbers(
                                        List.of(
                                                (double) sample.second(),
                                                sample.p50Micros(),
                                                sample.p99Micros())))
                        .toList();
        return String.format(
                "    {\"load\": %s, \"server\": %s, \"second_p50_p99_us\": [%s]}",
                JsonWriter.quote(series.loadLabel()),
                JsonWriter.quote(series.server()),
                String.join(", ", samples));
    }

    /**
     * Returns the per-round ratios, omitting rounds with a zero divisor. Empty if there is only one
     * server.
     */
    private List<Double> ratios(Map<String, List<Double>> values) {
        if (servers.size() < 2) return List.of();
        List<Double> first = values.getOrDefault(servers.get(0), List.of());
        List<Double> second = values.getOrDefault(servers.get(1), List.of());
        List<Double> ratios = new ArrayList<>();
        for (int i = 0; i < Math.min(first.size(), second.size()); i++) {
            if (second.get(i) != 0) ratios.add(first.get(i) / second.get(i));
        }
        return ratios;
    }

    static double median(List<Double> values) {
        List<Double> sorted = values.stream().sorted().toList();
        int middle = sorted.size() / 2;
        if (sorted.size() % 2 == 1) return sorted.get(middle);
        return (sorted.get(middle - 1) + sorted.get(middle)) / 2;
    }

    private static String formatMedianAndRange(List<Double> values, int decimals) {
        if (values.isEmpty()) return "-";
        String numberFormat = "%." + decimals + "f";
        return String.format(
                Locale.ROOT,
                numberFormat + " (" + numberFormat + " .. " + numberFormat + ")",
                median(values),
                Collections.min(values),
                Collections.max(values));
    }
}
