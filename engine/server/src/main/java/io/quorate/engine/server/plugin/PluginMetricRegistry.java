package io.quorate.engine.server.plugin;

import io.quorate.api.common.LogFields;
import io.quorate.api.common.PluginFailureException;
import io.quorate.api.common.PluginInvoker;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.spi.loader.ContextScope;
import io.quorate.spi.plugin.Plugin;
import io.quorate.spi.plugin.PluginMetrics;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.DoubleSupplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The metrics of all plugins. Validates and bounds them, because Prometheus discards a whole scrape
 * that has one malformed line or takes too long. Thread-safe.
 */
final class PluginMetricRegistry {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.server");
    private static final Pattern NAME = Pattern.compile("[a-zA-Z][a-zA-Z0-9_]*");
    private static final Duration GAUGE_TIMEOUT = Duration.ofSeconds(1);

    /** The pause of a plugin's gauges after a timeout, so that a scrape waits for only one. */
    private static final Duration GAUGE_BACKOFF = Duration.ofSeconds(10);

    private final MetricRegistry registry = new MetricRegistry();

    /** Guards the maps below, and the fields of all scopes. */
    private final Object lock = new Object();

    private final Map<Plugin, Scope> scopes = new IdentityHashMap<>();
    private final Map<String, Family> familiesBySampleName = new HashMap<>();
    private final Map<Series, PluginMetrics.Gauge> gauges = new HashMap<>();

    private record Family(String plugin, String type, String name) {
        List<String> sampleNames() {
            return type.equals("histogram")
                    ? List.of(name, name + "_bucket", name + "_sum", name + "_count")
                    : List.of(name);
        }
    }

    private record Series(Family family, Map<String, String> labels) {
        String[] pairs() {
            return labels.entrySet().stream()
                    .flatMap(label -> Stream.of(label.getKey(), label.getValue()))
                    .toArray(String[]::new);
        }
    }

    MetricRegistry registry() {
        return registry;
    }

    /** Returns the metrics of a provider. */
    PluginMetrics of(Plugin provider) {
        synchronized (lock) {
            return scopes.computeIfAbsent(provider, Scope::new);
        }
    }

    private static String requireName(String name) {
        if (NAME.matcher(name).matches() && !name.equals("le")) return name;
        throw new IllegalArgumentException(
                "invalid metric or label name \"%s\"; it must match %s, and le is reserved"
                        .formatted(name, NAME));
    }

    private static String truncate(String text) {
        return text.substring(0, Math.min(text.length(), PluginMetrics.MAX_TEXT_LENGTH));
    }

    /** The metrics of one provider. */
    private final class Scope implements PluginMetrics {
        private final Plugin provider;
        private final String plugin;
        private final String prefix;
        private final Set<Series> published = new HashSet<>();
        private final Set<Family> families = new HashSet<>();
        private int samples;
        private boolean hasWarned;
        private volatile long resumeNanos = System.nanoTime();

        /**
         * Created with the first gauge. Like the plugin's classes, it lasts until the JVM exits.
         */
        private @Nullable PluginInvoker invoker;

        Scope(Plugin provider) {
            this.provider = provider;
            this.plugin = provider.name();
            this.prefix = "quorate_plugin_" + plugin.replaceAll("\\W", "_") + "_";
        }

        @Override
        public Counter counter(String name, String help, String... labels) {
            Series series = series("counter", name, labels);
            if (!admit(series, 1)) return NONE.counter(name, help);
            var counter = registry.counter(series.family.name, truncate(help), series.pairs());
            return amount -> counter.add(Math.max(0, amount));
        }

        @Override
        public Histogram histogram(String name, String help, double[] bounds, String... labels) {
            double[] ascending =
                    Arrays.stream(bounds).filter(Double::isFinite).sorted().distinct().toArray();
            if (!Arrays.equals(bounds, ascending)) {
                throw new IllegalArgumentException(
                        "the bounds of histogram "
                                + name
                                + " must be finite and strictly ascending");
            }
            Series series = series("histogram", name, labels);
            // The last bucket, the sum and the count.
            if (!admit(series, bounds.length + 3)) return NONE.histogram(name, help, bounds);
            return registry.histogram(series.family.name, truncate(help), bounds, series.pairs())
                    ::observe;
        }

        @Override
        public Gauge gauge(String name, String help, DoubleSupplier value, String... labels) {
            Series series = series("gauge", name, labels);
            synchronized (lock) {
                if (!admit(series, 1)) return NONE.gauge(name, help, value);
                if (invoker == null) {
                    invoker = new PluginInvoker("metrics", plugin, GAUGE_TIMEOUT, 1);
                }
                var gauge = new SuppliedGauge(series, value, invoker);
                gauges.put(series, gauge);
                registry.gauge(series.family.name, truncate(help), gauge::scrape, series.pairs());
                return gauge;
            }
        }

        private Series series(String type, String name, String[] labels) {
            if (labels.length % 2 != 0) {
                throw new IllegalArgumentException(
                        "the labels of metric " + name + " must be pairs of a name and a value");
            }
            Map<String, String> values = new HashMap<>();
            for (int i = 0; i < labels.length; i += 2) {
                values.put(requireName(labels[i]), truncate(labels[i + 1]));
            }
            if (2 * values.size() != labels.length) {
                throw new IllegalArgumentException("metric " + name + " has the same label twice");
            }
            return new Series(new Family(plugin, type, prefix + requireName(name)), values);
        }

        /** Reserves the names and samples of a series, unless that would exceed the limit. */
        private boolean admit(Series series, int sampleCount) {
            synchronized (lock) {
                if (published.contains(series)) return true;
                Family family = series.family;
                requireUnusedNames(family);
                // A family outlives its gauges.
                if (samples + sampleCount > MAX_SERIES
                        || families.size() == MAX_SERIES && !families.contains(family)) {
                    warnOfLimit(family);
                    return false;
                }
                family.sampleNames().forEach(name -> familiesBySampleName.put(name, family));
                families.add(family);
                published.add(series);
                samples += sampleCount;
                return true;
            }
        }

        private void requireUnusedNames(Family family) {
            for (String name : family.sampleNames()) {
                Family other = familiesBySampleName.getOrDefault(name, family);
                if (other.equals(family)) continue;
                throw new IllegalArgumentException(
                        "the metric name %s is in use by a %s of plugin \"%s\"; choose another name"
                                .formatted(name, other.type, other.plugin));
            }
        }

        private void warnOfLimit(Family family) {
            if (hasWarned) return;
            hasWarned = true;
            LOG.log(
                    System.Logger.Level.WARNING,
                    "plugin has too many metric series; new ones are not published",
                    LogFields.of("plugin", plugin, "metric", family.name, "limit", MAX_SERIES));
        }

        private final class SuppliedGauge implements Gauge {
            private final Series series;
            private final PluginInvoker invoker;

            /** Guarded by this. */
            private DoubleSupplier value;

            SuppliedGauge(Series series, DoubleSupplier value, PluginInvoker invoker) {
                this.series = series;
                this.value = value;
                this.invoker = invoker;
            }

            double scrape() {
                if (System.nanoTime() - resumeNanos < 0) return Double.NaN;
                return invoker.invoke(series.family.name, this::read)
                        .exceptionally(this::onFailure)
                        .join();
            }

            private double onFailure(Throwable failure) {
                if (failure instanceof PluginFailureException e
                        && e.reason() == PluginFailureException.Reason.TIMED_OUT) {
                    resumeNanos = System.nanoTime() + GAUGE_BACKOFF.toNanos();
                }
                return Double.NaN;
            }

            private synchronized double read() {
                try (var _ = ContextScope.of(provider)) {
                    return value.getAsDouble();
                }
            }

            @Override
            public void close() {
                synchronized (this) {
                    value = () -> Double.NaN;
                }
                synchronized (lock) {
                    if (!gauges.remove(series, this)) return;
                    registry.remove(series.family.name, series.pairs());
                    published.remove(series);
                    samples--;
                }
            }
        }
    }
}
