package io.quorate.benchmarks.report;

import io.quorate.api.common.JsonWriter;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Collects the results of several rounds by server, operation, load profile and metric. With
 * several servers, it also computes the per-round ratios to the second, and their range.
 */
public final class Report {
    public enum Metric {
        REQUESTS_PER_SECOND("requests/s"),
        P50("p50 us"),
        P99("p99 us"),
        P99_CORRECTED("p99 us corrected"),
        P999("p99.9 us"),
        MAX("max us"),
        CPU_PER_REQUEST("server CPU us/request"),
        MACHINE_CPU("machine CPU %"),
        REJECTED("rejected requests/s"),
        RSS("RSS MiB"),
        ANONYMOUS("anonymous MiB"),
        PEAK_RSS("peak RSS MiB"),
        PEAK_ANONYMOUS("peak anonymous MiB"),
        COMPLETED("completed"),
        FAILED("failed"),
        EXITS("members exited"),
        ELECTIONS("elections"),
        LOST_LEASES("leases lost"),
        PEAK_IN_USE("peak in use MiB"),
        PEAK_ON_DISK("peak on disk MiB"),
        LOG_SYNCS("log fsyncs/request"),
        COMMITS("state commits/s"),
        DISK_WRITES("MiB written"),
        MILLIS("ms"),
        SERVER_CPU("server CPU ms");

        /** The name with its unit, as used in tables and result files. */
        private final String label;

        Metric(String label) {
            this.label = label;
        }
    }

    /** Receives the results of one server for one operation and load profile. */
    @FunctionalInterface
    public interface Results {
        /** Adds the value of one round. */
        void add(Metric metric, double value);

        /** Adds a size to a metric whose unit is MiB. */
        default void addBytes(Metric metric, long bytes) {
            add(metric, bytes / (double) (1 << 20));
        }
    }

    /** Identifies a row by operation, load profile and metric. */
    private record RowKey(String operation, String loadLabel, Metric metric) {
        String name() {
            return loadLabel.isEmpty() ? operation : operation + ", " + loadLabel;
        }
    }

    /** The values of two servers for one row, and their ratios, by round. */
    record PairedRow(
            String operation,
            String load,
            Metric metric,
            List<Double> first,
            List<Double> second,
            List<Double> ratios) {}

    private final List<String> servers;
    private final Map<RowKey, Map<String, List<Double>>> rows = new LinkedHashMap<>();

    public Report(List<String> servers) {
        this.servers = servers;
    }

    /** Returns the receiver of a server's results. The load label may be empty. */
    public Results resultsOf(String server, String operation, String loadLabel) {
        return (metric, value) ->
                rows.computeIfAbsent(
                                new RowKey(operation, loadLabel, metric),
                                _ -> new LinkedHashMap<>())
                        .computeIfAbsent(server, _ -> new ArrayList<>())
                        .add(value);
    }

    /**
     * Returns the first server's latest value of an operation, under the last of its load profiles.
     *
     * @throws IllegalArgumentException if there is none
     */
    public double lastValue(String operation, Metric metric) {
        return rows.entrySet().stream()
                .filter(row -> row.getKey().operation.equals(operation))
                .filter(row -> row.getKey().metric == metric)
                .flatMap(row -> valuesOf(0, row.getValue()).stream())
                .reduce((_, later) -> later)
                .orElseThrow(() ->
                        new IllegalArgumentException("no %s of %s".formatted(metric, operation)));
    }

    int serverCount() {
        return servers.size();
    }

    /** Returns all rows of the server with this index, paired with those of the second server. */
    List<PairedRow> pairedRows(int server) {
        List<PairedRow> pairedRows = new ArrayList<>();
        rows.forEach((row, values) ->
                pairedRows.add(
                        new PairedRow(
                                row.operation,
                                row.loadLabel,
                                row.metric,
                                valuesOf(server, values),
                                valuesOf(1, values),
                                ratios(server, values))));
        return pairedRows;
    }

    private List<Double> valuesOf(int server, Map<String, List<Double>> values) {
        return values.getOrDefault(servers.get(server), List.of());
    }

    /** Returns a text table with the median, minimum and maximum of each metric. */
    public String toTextTable() {
        int width = rows.keySet().stream().mapToInt(row -> row.name().length()).max().orElse(1);
        String rowFormat = "%-" + (width + 2) + "s %-24s";
        StringBuilder out = new StringBuilder();
        out.append(String.format(Locale.ROOT, rowFormat, "", ""));
        for (String server : servers) out.append(String.format(Locale.ROOT, "%-36s", server));
        if (servers.size() > 1) {
            out.append(servers.get(0)).append(" / ").append(servers.get(1));
        }
        out.append('\n');
        rows.forEach((row, values) -> {
            out.append(String.format(Locale.ROOT, rowFormat, row.name(), row.metric.label));
            for (String server : servers) {
                List<Double> serverValues = values.getOrDefault(server, List.of());
                out.append(
                        String.format(Locale.ROOT, "%-36s", formatMedianAndRange(serverValues, 1)));
            }
            if (servers.size() > 1) out.append(formatMedianAndRange(ratios(0, values), 2));
            out.append('\n');
        });
        return out.toString();
    }

    /**
     * Returns the results as JSON, one row per line.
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
        return out + "  \"results\": [\n" + String.join(",\n", lines) + "\n  ]\n}\n";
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
        List<Double> ratios = ratios(0, values);
        if (!ratios.isEmpty()) out.append(", \"ratio\": ").append(formatNumbers(ratios));
        return out.append('}').toString();
    }

    /** Formats a number with up to four decimal places. */
    private static String formatNumber(double value) {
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

    /**
     * Returns the per-round ratios of a server to the second, omitting rounds with a zero divisor.
     * Empty if there is only one server.
     */
    private List<Double> ratios(int server, Map<String, List<Double>> values) {
        if (servers.size() < 2) return List.of();
        List<Double> first = valuesOf(server, values);
        List<Double> second = valuesOf(1, values);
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
