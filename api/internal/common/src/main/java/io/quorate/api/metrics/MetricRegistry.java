package io.quorate.api.metrics;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.DoubleSupplier;

/**
 * Holds the metrics of one member and writes them in the Prometheus text format. Thread-safe.
 *
 * <p>The Prometheus client library is not used because it rejects some of etcd's metric names, such
 * as counters that do not end in {@code _total}.
 *
 * <p>A metric family has a name, a help text, a type and one series per set of labels. Labels are
 * passed as alternating names and values. Requesting the same series again returns the same object.
 * Requesting a registered name with another type throws {@link IllegalArgumentException}.
 */
public final class MetricRegistry {
    private final Map<String, Family> families = new ConcurrentSkipListMap<>();
    private final List<MetricRegistry> included = new CopyOnWriteArrayList<>();

    /** Appends another registry, which must have other names, to the output for all families. */
    public void include(MetricRegistry other) {
        included.add(other);
    }

    /** Returns the counter with the given name and labels, registering it on first use. */
    public Counter counter(String name, String help, String... labels) {
        return getOrRegisterSeries(
                        name, help, Type.COUNTER, new Series.OfCounter(new Counter()), labels)
                .counter();
    }

    /** Registers a counter whose value is read from a supplier at each scrape. */
    public void counter(String name, String help, DoubleSupplier value, String... labels) {
        replaceSeries(name, help, Type.COUNTER, new Series.Supplied(value), labels);
    }

    /** Returns the gauge with the given name and labels, registering it on first use. */
    public Gauge gauge(String name, String help, String... labels) {
        return getOrRegisterSeries(name, help, Type.GAUGE, new Series.OfGauge(new Gauge()), labels)
                .gauge();
    }

    /** Registers a gauge whose value is read from a supplier at each scrape. */
    public void gauge(String name, String help, DoubleSupplier value, String... labels) {
        replaceSeries(name, help, Type.GAUGE, new Series.Supplied(value), labels);
    }

    /**
     * Returns the histogram with the given name and labels, registering it on first use.
     *
     * @param buckets upper bounds in ascending order, without {@code +Inf}
     */
    public Histogram histogram(String name, String help, double[] buckets, String... labels) {
        return getOrRegisterSeries(
                        name,
                        help,
                        Type.HISTOGRAM,
                        new Series.OfHistogram(new Histogram(buckets)),
                        labels)
                .histogram();
    }

    /** Writes all families, sorted by name, in the Prometheus text format 0.0.4. */
    public void writeText(Appendable out) throws IOException {
        for (Family family : families.values()) {
            PrometheusText.write(family, out);
        }
        for (MetricRegistry other : included) other.writeText(out);
    }

    /** Returns what {@link #writeText(Appendable)} writes. */
    public String toText() {
        var text = new StringBuilder();
        try {
            writeText(text);
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
        return text.toString();
    }

    /** Writes one family in the Prometheus text format, or nothing if it is not registered. */
    public void writeText(String name, Appendable out) throws IOException {
        Family family = families.get(name);
        if (family != null) PrometheusText.write(family, out);
    }

    /** Removes a series, if it exists. */
    public void remove(String name, String... labels) {
        Family family = families.get(name);
        if (family != null) family.seriesByLabels.remove(toSortedLabels(labels));
    }

    private Series getOrRegisterSeries(
            String name, String help, Type type, Series newSeries, String[] labels) {
        Series existingSeries =
                getOrRegisterFamily(name, help, type)
                        .seriesByLabels
                        .putIfAbsent(toSortedLabels(labels), newSeries);
        return existingSeries == null ? newSeries : existingSeries;
    }

    private void replaceSeries(
            String name, String help, Type type, Series series, String[] labels) {
        getOrRegisterFamily(name, help, type).seriesByLabels.put(toSortedLabels(labels), series);
    }

    private Family getOrRegisterFamily(String name, String help, Type type) {
        Family family =
                families.computeIfAbsent(
                        name, n -> new Family(n, help, type, new ConcurrentSkipListMap<>()));
        if (family.type != type) {
            throw new IllegalArgumentException(
                    "metric " + name + " is a " + family.type + ", not a " + type);
        }
        return family;
    }

    private static Labels toSortedLabels(String[] labels) {
        if (labels.length % 2 != 0) {
            throw new IllegalArgumentException(
                    "labels must be name-value pairs: " + Arrays.toString(labels));
        }
        Map<String, String> sortedLabels = new TreeMap<>();
        for (int i = 0; i < labels.length; i += 2) {
            sortedLabels.put(labels[i], labels[i + 1]);
        }
        List<String> pairs = new ArrayList<>();
        sortedLabels.forEach((name, value) -> {
            pairs.add(name);
            pairs.add(value);
        });
        return new Labels(List.copyOf(pairs));
    }

    /** The metric type of a family. */
    enum Type {
        COUNTER,
        GAUGE,
        HISTOGRAM
    }

    /** All series that share a name. */
    record Family(String name, String help, Type type, Map<Labels, Series> seriesByLabels) {}

    /** Alternating label names and values, sorted by name. */
    record Labels(List<String> pairs) implements Comparable<Labels> {
        @Override
        public int compareTo(Labels other) {
            int commonLength = Math.min(pairs.size(), other.pairs.size());
            for (int i = 0; i < commonLength; i++) {
                int order = pairs.get(i).compareTo(other.pairs.get(i));
                if (order != 0) {
                    return order;
                }
            }
            return Integer.compare(pairs.size(), other.pairs.size());
        }
    }

    /** One time series, or the bucket series of one histogram. */
    sealed interface Series {
        record OfCounter(Counter counter) implements Series {}

        record OfGauge(Gauge gauge) implements Series {}

        record Supplied(DoubleSupplier value) implements Series {}

        record OfHistogram(Histogram histogram) implements Series {}

        default Counter counter() {
            throw supplierBackedError();
        }

        default Gauge gauge() {
            throw supplierBackedError();
        }

        default Histogram histogram() {
            throw supplierBackedError();
        }

        private static IllegalArgumentException supplierBackedError() {
            return new IllegalArgumentException("this series is read from a supplier");
        }
    }
}
