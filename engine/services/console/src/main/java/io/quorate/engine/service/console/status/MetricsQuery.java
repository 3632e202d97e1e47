package io.quorate.engine.service.console.status;

import io.quorate.api.metrics.MetricRegistry;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;

/**
 * Returns metrics in the Prometheus text format. The browser computes rates, so the member keeps no
 * history.
 */
public record MetricsQuery(MetricRegistry metrics) {
    private static final List<String> CHART_METRICS =
            List.of(
                    "etcd_debugging_mvcc_watcher_total",
                    "etcd_disk_wal_fsync_duration_seconds",
                    "etcd_mvcc_put_total",
                    "etcd_server_request_duration_seconds");

    /** Returns the metrics shown in the charts. */
    public String chartMetrics() {
        StringBuilder text = new StringBuilder();
        try {
            for (String name : CHART_METRICS) metrics.writeText(name, text);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return text.toString();
    }

    /** Returns all samples, without comment lines. */
    List<String> allSamples() {
        StringBuilder text = new StringBuilder();
        try {
            metrics.writeText(text);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return text.toString().lines().filter(line -> !line.startsWith("#")).toList();
    }
}
