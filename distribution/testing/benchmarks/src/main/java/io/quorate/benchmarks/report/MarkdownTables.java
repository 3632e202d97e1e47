package io.quorate.benchmarks.report;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Renders results as Markdown tables with the median of all rounds and the range of the ratios. */
public final class MarkdownTables {
    /**
     * Matches a table placeholder such as {@code <!-- results: start -->}. A name like {@code
     * load-*} selects several result files.
     */
    private static final Pattern PLACEHOLDER =
            Pattern.compile(
                    "(<!-- results: (\\S+) -->\n).*?(<!-- end of results -->)", Pattern.DOTALL);

    /** Columns for the throughput scenarios. */
    private static final List<Report.Metric> THROUGHPUT_COLUMNS =
            List.of(
                    Report.Metric.REQUESTS_PER_SECOND,
                    Report.Metric.P50,
                    Report.Metric.P99,
                    Report.Metric.CPU_PER_REQUEST,
                    Report.Metric.LOG_SYNCS);

    /** Columns for the {@code steady} scenario, whose request rate is fixed. */
    private static final List<Report.Metric> STEADY_COLUMNS =
            List.of(
                    Report.Metric.P50,
                    Report.Metric.P99,
                    Report.Metric.P999,
                    Report.Metric.CPU_PER_REQUEST,
                    Report.Metric.RSS);

    /** Metrics that get a ratio column. The others omit it to keep lines short. */
    private static final Set<Report.Metric> METRICS_WITH_RATIO =
            Set.of(
                    Report.Metric.REQUESTS_PER_SECOND,
                    Report.Metric.P50,
                    Report.Metric.P99,
                    Report.Metric.P999);

    private static final Set<String> WIDE_TABLE_COMMANDS =
            Set.of("load", "json", "watch", "keepalive", "fsyncs");

    private MarkdownTables() {}

    /**
     * Returns the page with its tables regenerated. A placeholder without results is left
     * unchanged.
     *
     * @param onMissing receives the name of each placeholder without results
     */
    public static String updatePage(
            String page, List<ResultFile> resultFiles, Consumer<String> onMissing) {
        return PLACEHOLDER
                .matcher(page)
                .replaceAll(placeholder -> {
                    String glob = placeholder.group(2);
                    Pattern namePattern =
                            Pattern.compile(Pattern.quote(glob).replace("*", "\\E.*\\Q"));
                    String generatedTable = tableForMatchingFiles(namePattern, resultFiles);
                    if (generatedTable.isEmpty()) onMissing.accept(glob);
                    String replacement =
                            placeholder.group(1)
                                    + "\n"
                                    + generatedTable
                                    + "\n"
                                    + placeholder.group(3);
                    return Matcher.quoteReplacement(
                            generatedTable.isEmpty() ? placeholder.group() : replacement);
                });
    }

    private static String tableForMatchingFiles(Pattern namePattern, List<ResultFile> resultFiles) {
        List<ResultFile> matchingFiles =
                resultFiles.stream()
                        .filter(results -> namePattern.matcher(results.name()).matches())
                        .toList();
        return matchingFiles.isEmpty() ? "" : table(matchingFiles);
    }

    /** Returns one table for several result files of the same scenario. */
    public static String table(List<ResultFile> files) {
        if (!files.getFirst().storageResults().isEmpty()) return storageTable(files);
        List<ResultFile.Row> rows =
                files.stream().flatMap(results -> results.rows().stream()).toList();
        List<String> servers =
                List.copyOf(
                        rows.stream()
                                .flatMap(row -> row.values().keySet().stream())
                                .collect(Collectors.toCollection(LinkedHashSet::new)));
        String command = files.getFirst().metadata().getOrDefault("command", "load").split(" ")[0];
        if (command.equals("steady")) {
            return commandLines(files) + wideTable(rows, servers, STEADY_COLUMNS);
        }
        String table =
                WIDE_TABLE_COMMANDS.contains(command)
                        ? wideTable(rows, servers, THROUGHPUT_COLUMNS)
                        : narrowTable(rows, servers);
        return commandLines(files) + table;
    }

    private static String commandLines(List<ResultFile> files) {
        StringBuilder out = new StringBuilder();
        for (ResultFile results : files) {
            out.append("    run ").append(results.metadata().get("command")).append('\n');
        }
        return out.append('\n').toString();
    }

    /** Returns a table with one row per operation and load profile, and columns for each metric. */
    private static String wideTable(
            List<ResultFile.Row> rows, List<String> servers, List<Report.Metric> metrics) {
        Map<String, Map<String, List<ResultFile.Row>>> rowsByOperation = new LinkedHashMap<>();
        for (ResultFile.Row row : rows) {
            if (Report.Metric.fromLabel(row.metric()).filter(metrics::contains).isEmpty()) continue;
            rowsByOperation
                    .computeIfAbsent(row.operation(), operation -> new LinkedHashMap<>())
                    .computeIfAbsent(row.loadLabel(), loadLabel -> new ArrayList<>())
                    .add(row);
        }
        List<Report.Metric> columns =
                metrics.stream()
                        .filter(metric -> rows.stream().anyMatch(row -> row.hasMetric(metric)))
                        .toList();
        List<String> header = new ArrayList<>(List.of("operation", ""));
        for (Report.Metric metric : columns) {
            header.add(metric.label() + " " + servers.getFirst());
            header.addAll(servers.subList(1, servers.size()));
            if (hasRatio(metric, servers)) header.add("ratio");
        }
        List<List<String>> lines = new ArrayList<>();
        rowsByOperation.forEach((operation, rowsByLoadLabel) ->
                rowsByLoadLabel.forEach((loadLabel, matchingRows) -> {
                    List<String> cells = new ArrayList<>(List.of(operation, loadLabel));
                    for (Report.Metric metric : columns) {
                        cells.addAll(metricCells(metric, matchingRows, servers));
                    }
                    lines.add(cells);
                }));
        return renderTable(header, lines);
    }

    private static boolean hasRatio(Report.Metric metric, List<String> servers) {
        return servers.size() == 2 && METRICS_WITH_RATIO.contains(metric);
    }

    private static List<String> metricCells(
            Report.Metric metric, List<ResultFile.Row> rows, List<String> servers) {
        Optional<ResultFile.Row> row =
                rows.stream().filter(candidate -> candidate.hasMetric(metric)).findAny();
        List<String> cells = new ArrayList<>();
        for (String server : servers) {
            cells.add(row.map(candidate -> formatMedian(candidate, server)).orElse(""));
        }
        if (hasRatio(metric, servers)) cells.add(row.map(MarkdownTables::formatRatio).orElse(""));
        return cells;
    }

    /** Returns a table with one row per metric. */
    private static String narrowTable(List<ResultFile.Row> rows, List<String> servers) {
        List<String> header = new ArrayList<>(List.of("operation", "metric"));
        header.addAll(servers);
        if (servers.size() == 2) header.add("ratio");
        List<List<String>> lines = new ArrayList<>();
        for (ResultFile.Row row : rows) {
            List<String> cells = new ArrayList<>(List.of(row.label(), row.metric()));
            for (String server : servers) cells.add(formatMedian(row, server));
            if (servers.size() == 2) cells.add(formatRatio(row));
            lines.add(cells);
        }
        return renderTable(header, lines);
    }

    /** Returns a table with one column per result file. */
    private static String storageTable(List<ResultFile> files) {
        List<String> header = new ArrayList<>(List.of(""));
        Set<String> names = new LinkedHashSet<>();
        for (ResultFile results : files) {
            header.add(results.name());
            names.addAll(results.storageResults().keySet());
        }
        List<List<String>> lines = new ArrayList<>();
        for (String name : names) {
            List<String> cells = new ArrayList<>(List.of(name));
            for (ResultFile results : files) {
                Double value = results.storageResults().get(name);
                cells.add(value == null ? "" : formatNumber(value));
            }
            lines.add(cells);
        }
        return renderTable(header, lines);
    }

    private static String formatMedian(ResultFile.Row row, String server) {
        List<Double> values = row.values().getOrDefault(server, List.of());
        return values.isEmpty() ? "" : formatNumber(Report.median(values));
    }

    private static String formatRatio(ResultFile.Row row) {
        if (row.ratios().isEmpty()) return "";
        String median = formatNumber(Report.median(row.ratios()));
        if (row.ratios().size() == 1) return median;
        return String.format(
                "%s (%s .. %s)",
                median,
                formatNumber(Collections.min(row.ratios())),
                formatNumber(Collections.max(row.ratios())));
    }

    /** Formats a number with about three significant digits, without rounding the integer part. */
    static String formatNumber(double value) {
        double magnitude = Math.abs(value);
        String format = magnitude >= 100 ? "%,.0f" : magnitude >= 10 ? "%.1f" : "%.2f";
        return String.format(Locale.ROOT, format, value);
    }

    private static String renderTable(List<String> header, List<List<String>> lines) {
        StringBuilder out = new StringBuilder();
        appendRow(out, header);
        appendRow(out, Collections.nCopies(header.size(), "---"));
        for (List<String> line : lines) appendRow(out, line);
        return out.toString();
    }

    private static void appendRow(StringBuilder out, List<String> cells) {
        out.append("| ").append(String.join(" | ", cells)).append(" |\n");
    }
}
