import org.jspecify.annotations.NullMarked;

/** Counters, gauges and histograms that accept the metric names used by etcd's dashboards. */
@NullMarked
module io.quorate.api.metrics {
    requires static transitive org.jspecify;

    exports io.quorate.api.metrics;
}
