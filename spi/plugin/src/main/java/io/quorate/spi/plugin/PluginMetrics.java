package io.quorate.spi.plugin;

import java.util.function.DoubleSupplier;

/**
 * Publishes the metrics of a plugin on the member's {@code /metrics} endpoint, like Kafka's
 * interface of the same name (KIP-877). Obtain it from {@link Settings#metrics}. This interface and
 * its metrics are thread-safe.
 *
 * <p>The metric {@code NAME} is published as {@code quorate_plugin_PLUGIN_NAME}, with underscores
 * for the hyphens in the plugin's name. Labels are alternating names and values. Requesting a
 * counter or histogram again with the same name and labels continues the same series.
 *
 * <p>A plugin can have {@value #MAX_SERIES} series, counting each bucket of a histogram. Further
 * ones are not published, and the member logs a warning. Label values and help texts are truncated
 * to {@value #MAX_TEXT_LENGTH} characters.
 *
 * <p>On a member, each method throws {@link IllegalArgumentException} if the name of the metric or
 * of a label does not match {@code [a-zA-Z][a-zA-Z0-9_]*}, if a label has no value, is repeated or
 * is named {@code le}, or if the name is in use for another type of metric.
 */
@Stable(since = "1.0")
public interface PluginMetrics {
    /** The maximum number of time series of one plugin. */
    int MAX_SERIES = 2000;

    /** The maximum length of a label value or a help text, in characters. */
    int MAX_TEXT_LENGTH = 256;

    /** Discards all metrics. */
    PluginMetrics NONE =
            new PluginMetrics() {
                @Override
                public Counter counter(String name, String help, String... labels) {
                    return _ -> {};
                }

                @Override
                public Gauge gauge(
                        String name, String help, DoubleSupplier value, String... labels) {
                    return () -> {};
                }

                @Override
                public Histogram histogram(
                        String name, String help, double[] bounds, String... labels) {
                    return _ -> {};
                }
            };

    /** Returns a counter that starts at zero. By convention, its name ends in {@code _total}. */
    Counter counter(String name, String help, String... labels);

    /**
     * Publishes a gauge, replacing any with the same name and labels.
     *
     * @param value called at each scrape, on a thread of the server. If it throws, the sample is
     *     NaN. If it takes more than a second, it is interrupted, and all gauges of the plugin are
     *     NaN for ten seconds.
     */
    Gauge gauge(String name, String help, DoubleSupplier value, String... labels);

    /**
     * Returns a histogram.
     *
     * @param bounds the inclusive upper bounds of the buckets; one for infinity is added
     * @throws IllegalArgumentException if the bounds are not finite and strictly ascending
     */
    Histogram histogram(String name, String help, double[] bounds, String... labels);

    /** A value that only increases. */
    interface Counter {
        /** Adds an amount. A negative one is ignored. */
        void add(long amount);

        /** Adds one. */
        default void increment() {
            add(1);
        }
    }

    /** A published gauge. */
    interface Gauge extends AutoCloseable {
        /**
         * Removes the gauge, and waits for a running call of its supplier. Call it before releasing
         * what the supplier reads. Idempotent.
         */
        @Override
        void close();
    }

    /** A distribution of values. */
    interface Histogram {
        /** Records a value. By convention, durations are in seconds and sizes in bytes. */
        void observe(double value);
    }
}
