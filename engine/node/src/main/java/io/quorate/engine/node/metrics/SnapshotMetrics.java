package io.quorate.engine.node.metrics;

import io.quorate.api.metrics.Histogram;
import io.quorate.api.metrics.MetricRegistry;

/** Metrics of snapshot transfers, under etcd's names. Thread-safe. */
public final class SnapshotMetrics {
    private static final double[] DURATION_BUCKETS = Histogram.exponentialBuckets(0.1, 2, 10);

    private final MetricRegistry registry;
    private final Histogram saveDuration;
    private final Histogram fsyncDuration;

    SnapshotMetrics(MetricRegistry registry) {
        this.registry = registry;
        saveDuration =
                registry.histogram(
                        "etcd_snap_db_save_total_duration_seconds",
                        "The total latency distributions of v3 snapshot save",
                        DURATION_BUCKETS);
        fsyncDuration =
                registry.histogram(
                        "etcd_snap_db_fsync_duration_seconds",
                        "The latency distributions of fsyncing .snap.db file",
                        Histogram.exponentialBuckets(0.001, 2, 14));
    }

    /** Starts tracking a snapshot that is sent to a peer. */
    public Transfer startSend(long to) {
        return new Transfer("send", "To", to);
    }

    /** Starts tracking a snapshot that is received from a peer. */
    public Transfer startReceive(long from) {
        return new Transfer("receive", "From", from);
    }

    /** Records the time from the first byte of a snapshot until it was installed. */
    public void recordSave(long nanos) {
        saveDuration.observeNanos(nanos);
    }

    /** Records the time that it took to replace the state store durably. */
    public void recordFsync(long nanos) {
        fsyncDuration.observeNanos(nanos);
    }

    /** One transfer in progress. {@link #end} must be called exactly once. */
    public final class Transfer {
        private final String direction;
        private final String[] labels;

        private Transfer(String direction, String label, long peer) {
            this.direction = direction;
            this.labels = new String[] {label, Long.toHexString(peer)};
            addInFlight(1);
        }

        public void end(boolean success, long nanos) {
            addInFlight(-1);
            if (success) {
                countOutcome("success", "Total number of successful snapshot " + direction + "s");
                registry.histogram(
                                "etcd_network_snapshot_" + direction + "_total_duration_seconds",
                                "Total latency distributions of v3 snapshot " + direction + "s",
                                DURATION_BUCKETS,
                                labels)
                        .observeNanos(nanos);
            } else {
                countOutcome("failures", "Total number of snapshot " + direction + " failures");
            }
        }

        private void addInFlight(int delta) {
            registry.gauge(
                            "etcd_network_snapshot_" + direction + "_inflights_total",
                            "Total number of inflight snapshot " + direction + "s",
                            labels)
                    .add(delta);
        }

        private void countOutcome(String outcome, String help) {
            registry.counter("etcd_network_snapshot_" + direction + "_" + outcome, help, labels)
                    .increment();
        }
    }
}
