package io.quorate.engine.node.metrics;

import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.LogFields;
import io.quorate.api.metrics.Histogram;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.spi.storage.StorageEnv;

import java.time.Duration;

/** Records the durations that storage backends report, under etcd's metric names. Thread-safe. */
public final class StorageMetrics {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.node");
    private static final Duration SLOW_FSYNC = Duration.ofSeconds(1);
    private static final double[] BUCKETS = Histogram.exponentialBuckets(0.001, 2, 14);

    private final Histogram fsyncDuration;
    private final Histogram writeDuration;
    private final Histogram commitDuration;
    private final Histogram commitWriteDuration;
    private final Histogram commitRebalanceDuration;
    private final Histogram commitSpillDuration;

    /** Only the log's writer changes it. */
    private volatile double recentFsyncNanos;

    public StorageMetrics(MetricRegistry metrics) {
        metrics.gauge(
                "quorate_disk_recent_fsync_seconds",
                "A moving average of the last 16 or so fsyncs of the Raft log.",
                () -> recentFsyncNanos / 1e9);
        fsyncDuration =
                metrics.histogram(
                        "etcd_disk_wal_fsync_duration_seconds",
                        "The latency distributions of fsync called by WAL.",
                        BUCKETS);
        writeDuration =
                metrics.histogram(
                        "etcd_disk_wal_write_duration_seconds",
                        "The latency distributions of write called by WAL.",
                        BUCKETS);
        commitDuration = commitHistogram(metrics);
        commitWriteDuration = commitPhaseHistogram(metrics, "write");
        commitRebalanceDuration = commitPhaseHistogram(metrics, "rebalance");
        commitSpillDuration = commitPhaseHistogram(metrics, "spill");
    }

    /**
     * Returns the histogram of all commits to the state store. Backends report the synced commits,
     * and the engine times the lazy ones. The histograms of the phases count only synced commits.
     */
    static Histogram commitHistogram(MetricRegistry metrics) {
        return metrics.histogram(
                "etcd_disk_backend_commit_duration_seconds",
                "The latency distributions of commit called by backend.",
                BUCKETS);
    }

    private static Histogram commitPhaseHistogram(MetricRegistry metrics, String phase) {
        return metrics.histogram(
                "etcd_debugging_disk_backend_commit_" + phase + "_duration_seconds",
                "The latency distributions of commit." + phase + " called by bboltdb backend.",
                BUCKETS);
    }

    /** Records a duration, and logs a slow fsync. To be called from {@link StorageEnv#observe}. */
    public void observe(StorageEnv.Timing timing, long nanos) {
        switch (timing) {
            case LOG_FSYNC -> {
                fsyncDuration.observeNanos(nanos);
                double average = recentFsyncNanos;
                recentFsyncNanos = average + (nanos - average) / 16;
                if (nanos > SLOW_FSYNC.toNanos()) {
                    LOG.log(
                            WARNING,
                            "slow fdatasync",
                            LogFields.of(
                                    "took",
                                    Duration.ofNanos(nanos),
                                    "expected-duration",
                                    SLOW_FSYNC));
                }
            }
            case LOG_WRITE -> writeDuration.observeNanos(nanos);
            case STATE_COMMIT -> {
                commitDuration.observeNanos(nanos);
                commitWriteDuration.observeNanos(nanos);
                // These phases of a bbolt commit have no equivalent here, so they are recorded as
                // zero.
                commitRebalanceDuration.observe(0);
                commitSpillDuration.observe(0);
            }
        }
    }
}
