package io.quorate.engine.node.metrics;

import io.quorate.api.metrics.Histogram;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.spi.storage.StorageEnv;

/** Records the durations that storage backends report, under etcd's metric names. Thread-safe. */
public final class StorageMetrics {
    private static final double[] BUCKETS = Histogram.exponential(0.001, 2, 14);

    private final Histogram fsync;
    private final Histogram write;
    private final Histogram commit;
    private final Histogram commitWrite;
    private final Histogram commitRebalance;
    private final Histogram commitSpill;

    public StorageMetrics(MetricRegistry metrics) {
        fsync =
                metrics.histogram(
                        "etcd_disk_wal_fsync_duration_seconds",
                        "The latency distributions of fsync called by WAL.",
                        BUCKETS);
        write =
                metrics.histogram(
                        "etcd_disk_wal_write_duration_seconds",
                        "The latency distributions of write called by WAL.",
                        BUCKETS);
        commit =
                metrics.histogram(
                        "etcd_disk_backend_commit_duration_seconds",
                        "The latency distributions of commit called by backend.",
                        BUCKETS);
        commitWrite = commitStep(metrics, "write");
        commitRebalance = commitStep(metrics, "rebalance");
        commitSpill = commitStep(metrics, "spill");
    }

    private static Histogram commitStep(MetricRegistry metrics, String step) {
        return metrics.histogram(
                "etcd_debugging_disk_backend_commit_" + step + "_duration_seconds",
                "The latency distributions of commit." + step + " called by bboltdb backend.",
                BUCKETS);
    }

    /** Records a duration. To be called from {@link StorageEnv#observe}. */
    public void observe(StorageEnv.Timing timing, long nanos) {
        switch (timing) {
            case LOG_FSYNC -> fsync.observeNanos(nanos);
            case LOG_WRITE -> write.observeNanos(nanos);
            case STATE_COMMIT -> {
                commit.observeNanos(nanos);
                commitWrite.observeNanos(nanos);
                // These phases of a bbolt commit have no equivalent here.
                commitRebalance.observe(0);
                commitSpill.observe(0);
            }
        }
    }
}
