package io.quorate.engine.console;

import io.quorate.engine.metrics.MetricRegistry;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;

/** Metrics in Prometheus' text. The page makes rates of them, so the member keeps no past. */
record MetricTexts(MetricRegistry metrics) {
    private static final List<String> LOAD =
            List.of(
                    "etcd_debugging_mvcc_watcher_total",
                    "etcd_disk_wal_fsync_duration_seconds",
                    "etcd_mvcc_put_total",
                    "etcd_server_request_duration_seconds");

    /** Those that the charts show. */
    String ofLoad() {
        StringBuilder text = new StringBuilder();
        try {
            for (String name : LOAD) metrics.text(name, text);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return text.toString();
    }

    /** The lines of all of them, without comments. */
    List<String> all() {
        StringBuilder text = new StringBuilder();
        try {
            metrics.text(text);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return text.toString().lines().filter(line -> !line.startsWith("#")).toList();
    }
}
