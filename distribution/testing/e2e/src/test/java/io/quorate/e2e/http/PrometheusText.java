package io.quorate.e2e.http;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A strict parser for the Prometheus text format 0.0.4. Each family must be contiguous and start
 * with its HELP and TYPE lines, samples must be unique, and histogram buckets must be consistent.
 * {@code promtool check metrics} does not enforce these rules; it lints names and units. Sample
 * names of summaries, which only the Go runtime exports, are not checked. A violation throws an
 * {@link AssertionError} with the offending line.
 */
final class PrometheusText {
    private static final Pattern SAMPLE =
            Pattern.compile(
                    "([a-zA-Z_:][a-zA-Z0-9_:]*)(?:\\{(.*)})? ([-+]?(?:\\d[-+.eE\\d]*|Inf)|NaN)");
    private static final Pattern LABEL =
            Pattern.compile("([a-zA-Z_][a-zA-Z0-9_]*)=\"((?:[^\"\\\\\\n]|\\\\[\\\\\"n])*)\"(,|$)");
    private static final Set<String> TYPES = Set.of("counter", "gauge", "histogram", "summary");

    private final Map<String, Family> families = new TreeMap<>();

    /**
     * A metric family.
     *
     * @param labelNames the label names of its samples, excluding {@code le}
     * @param bounds the bucket bounds as text, in order of appearance
     */
    record Family(
            String name, String help, String type, Set<String> labelNames, List<String> bounds) {}

    private PrometheusText() {}

    Map<String, Family> families() {
        return families;
    }

    static PrometheusText parse(String text) {
        PrometheusText parsed = new PrometheusText();
        check(text.endsWith("\n"), "the last line has no line terminator");
        Family family = null;
        String help = null;
        Set<String> seenSamples = new HashSet<>();
        Map<String, Histogram> histograms = new HashMap<>();
        for (String line : text.lines().toList()) {
            if (line.startsWith("# HELP ")) {
                String[] parts = line.substring(7).split(" ", 2);
                check(parts.length == 2 && !parts[1].isBlank(), "empty HELP: " + line);
                help = parts[0] + " " + parts[1];
                family = null;
            } else if (line.startsWith("# TYPE ")) {
                String[] parts = line.substring(7).split(" ");
                check(
                        help != null && help.startsWith(parts[0] + " "),
                        "TYPE without a preceding HELP: " + line);
                check(TYPES.contains(parts[1]), "unknown type: " + line);
                family =
                        new Family(
                                parts[0],
                                help.substring(parts[0].length() + 1),
                                parts[1],
                                new TreeSet<>(),
                                new ArrayList<>());
                check(parsed.families.put(parts[0], family) == null, "duplicate family: " + line);
            } else {
                check(family != null, "sample without a TYPE: " + line);
                parseSample(family, line, seenSamples, histograms);
            }
        }
        histograms.forEach((series, histogram) -> histogram.assertConsistent(series));
        return parsed;
    }

    private static void parseSample(
            Family family,
            String line,
            Set<String> seenSamples,
            Map<String, Histogram> histograms) {
        Matcher sample = SAMPLE.matcher(line);
        check(sample.matches(), "not a sample: " + line);
        String name = sample.group(1);
        Map<String, String> labels = parseLabels(sample.group(2), line);
        check(seenSamples.add(name + labels), "duplicate sample: " + line);
        double value =
                switch (sample.group(3)) {
                    case "+Inf" -> Double.POSITIVE_INFINITY;
                    case "-Inf" -> Double.NEGATIVE_INFINITY;
                    default -> Double.parseDouble(sample.group(3));
                };
        if (!family.type.equals("gauge")) check(value >= 0, "negative value: " + line);
        if (family.type.equals("histogram")) {
            String bound = labels.remove("le");
            Histogram histogram =
                    histograms.computeIfAbsent(family.name + labels, key -> new Histogram());
            switch (name.substring(family.name.length())) {
                case "_bucket" -> {
                    check(bound != null, "bucket without an le label: " + line);
                    histogram.addBucket(bound, value, line);
                    if (!family.bounds.contains(bound)) family.bounds.add(bound);
                }
                case "_sum" -> histogram.hasSum = true;
                case "_count" -> histogram.count = value;
                default ->
                        throw new AssertionError(
                                "sample does not belong to " + family.name + ": " + line);
            }
        } else if (!family.type.equals("summary")) {
            check(
                    name.equals(family.name),
                    "sample does not belong to " + family.name + ": " + line);
        }
        family.labelNames.addAll(labels.keySet());
    }

    private static Map<String, String> parseLabels(String text, String line) {
        Map<String, String> labels = new TreeMap<>();
        if (text == null) return labels;
        Matcher label = LABEL.matcher(text);
        int end = 0;
        while (end < text.length()) {
            check(label.find() && label.start() == end, "bad labels: " + line);
            check(labels.put(label.group(1), label.group(2)) == null, "duplicate label: " + line);
            end = label.end();
        }
        return labels;
    }

    private static void check(boolean condition, String message) {
        if (!condition) throw new AssertionError(message);
    }

    /** The cumulative buckets of one series. */
    private static final class Histogram {
        private double lastBound = Double.NEGATIVE_INFINITY;
        private double lastValue;
        private double count = -1;
        private boolean hasSum;

        void addBucket(String text, double value, String line) {
            double nextBound =
                    text.equals("+Inf") ? Double.POSITIVE_INFINITY : Double.parseDouble(text);
            PrometheusText.check(
                    nextBound > lastBound && value >= lastValue, "buckets out of order: " + line);
            lastBound = nextBound;
            lastValue = value;
        }

        void assertConsistent(String series) {
            PrometheusText.check(
                    lastBound == Double.POSITIVE_INFINITY && hasSum && count == lastValue,
                    "buckets, sum and count are inconsistent: " + series);
        }
    }
}
