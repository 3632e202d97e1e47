package io.quorate.engine.node.metrics;

import io.quorate.api.metrics.MetricRegistry;

/**
 * Registers v2 store metrics that always stay at zero, as they do in etcd 3.7, so that dashboards
 * that sum them show a value.
 */
final class PlaceholderMetrics {
    private PlaceholderMetrics() {}

    static void register(MetricRegistry registry) {
        registry.counter("etcd_debugging_store_expires_total", "Total number of expired keys.");
        registry.counter(
                "etcd_debugging_store_watch_requests_total",
                "Total number of incoming watch requests (new or reestablished).");
        registry.gauge("etcd_debugging_store_watchers", "Count of currently active watchers.");
    }
}
