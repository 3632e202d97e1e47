package io.quorate.engine.service.console.status;

import io.quorate.api.metrics.MetricRegistry;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;

/** Metrics in Prometheus' text. The page makes rates of them, so the member keeps no past. */
public record MetricsQuery(MetricRegistry metrics) {
    private static final List<String> CHART_METRICS =
            List.of(
                    "etcd_debugging_mvcc_watcher_total",
                    "etcd_disk_wal_fsync_duration_seconds",
                    "etcd_mvcc_put_total",
                    "etcd_server_request_duration_seconds");

    /** Those that the charts show. */
    public String chartMetrics() {
        StringBuilder text = new StringBuilder();
        try {
            for (String name : CHART_METRICS) metrics.writeText(name, text);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return text.toString();
    }

    /** The lines of all of them, without comments. */
    List<String> all() {
        StringBuilder text = new StringBuilder();
        try {
            metrics.writeText(text);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return text.toString().lines().filter(line -> !line.startsWith("#")).toList();
    }
}
