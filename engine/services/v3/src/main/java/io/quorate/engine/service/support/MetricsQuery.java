package io.quorate.engine.service.support;

import io.quorate.api.metrics.MetricRegistry;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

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

    /** A finite sample with at most one label. */
    private static final Pattern SAMPLE =
            Pattern.compile("(?m)^\\w+(?:\\{\\w+=\"([^\"]*)\"})? (-?\\d\\S*)$");

    /** Returns the metrics shown in the charts. */
    public String chartMetrics() {
        return textOf(CHART_METRICS);
    }

    /** Returns the usage of the heap and of the memory budget. */
    ClusterStatus.Memory memory() {
        Map<String, Long> used = valuesByLabel("quorate_memory_used_bytes");
        Map<String, ClusterStatus.Usage> shares = new TreeMap<>();
        valuesByLabel("quorate_memory_capacity_bytes")
                .forEach((share, capacity) ->
                        shares.put(
                                share,
                                new ClusterStatus.Usage(used.getOrDefault(share, 0L), capacity)));
        var heap =
                new ClusterStatus.Usage(
                        valuesByLabel("jvm_memory_used_bytes").getOrDefault("heap", 0L),
                        valuesByLabel("jvm_memory_max_bytes").getOrDefault("heap", 0L));
        return new ClusterStatus.Memory(heap, shares);
    }

    /** Returns the state of the continuous backup, or empty if this member has none. */
    Optional<ClusterStatus.Backup> backup() {
        if (valuesByLabel("quorate_backup_lag_seconds").isEmpty()) return Optional.empty();
        return Optional.of(
                new ClusterStatus.Backup(
                        total("quorate_backup_lag_seconds"),
                        total("quorate_backup_last_revision"),
                        total("quorate_backup_last_snapshot_timestamp_seconds"),
                        total("quorate_backup_uploading") > 0,
                        total("quorate_backup_failures_total"),
                        total("quorate_backup_gaps_total")));
    }

    /** Returns the state of automatic membership, or empty if this member does not use it. */
    Optional<ClusterStatus.Automation> automation() {
        Map<String, Long> activities = valuesByLabel("quorate_membership_activity");
        if (activities.isEmpty()) return Optional.empty();
        // All gauges can be 0 if the activity changes while they are read.
        String activity =
                activities.keySet().stream()
                        .filter(name -> activities.getOrDefault(name, 0L) > 0)
                        .findFirst()
                        .orElse("changing");
        return Optional.of(
                new ClusterStatus.Automation(activity, total("quorate_membership_desired_size")));
    }

    private long total(String name) {
        return valuesByLabel(name).values().stream().mapToLong(Long::longValue).sum();
    }

    /** Returns the values of a metric, rounded down, by the value of its only label or by "". */
    private Map<String, Long> valuesByLabel(String name) {
        Map<String, Long> values = new TreeMap<>();
        Matcher sample = SAMPLE.matcher(textOf(List.of(name)));
        while (sample.find()) {
            values.put(
                    Objects.requireNonNullElse(sample.group(1), ""),
                    (long) Double.parseDouble(sample.group(2)));
        }
        return values;
    }

    private String textOf(List<String> names) {
        StringBuilder text = new StringBuilder();
        try {
            for (String name : names) metrics.writeText(name, text);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return text.toString();
    }

    /** Returns the mean duration of the last fsyncs of the Raft log. */
    Duration recentFsync() {
        Matcher sample = SAMPLE.matcher(textOf(List.of("quorate_disk_recent_fsync_seconds")));
        double seconds = sample.find() ? Double.parseDouble(sample.group(2)) : 0;
        return Duration.ofMillis((long) (seconds * 1000));
    }
}
