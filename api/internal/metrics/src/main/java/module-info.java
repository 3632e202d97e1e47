/** Counters, gauges and histograms under the names that etcd's dashboards use. */
module io.quorate.api.metrics {
    exports io.quorate.api.metrics;
}
