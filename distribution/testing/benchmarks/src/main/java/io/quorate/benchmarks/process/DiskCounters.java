package io.quorate.benchmarks.process;

/**
 * How often a server has forced its data to disk, by its own count.
 *
 * @param logSyncs of the write-ahead log
 * @param commits of the state store; each is one sync or two
 */
public record DiskCounters(double logSyncs, double commits) {
    static final DiskCounters ZERO = new DiskCounters(0, 0);

    private static final String LOG_SYNCS = "etcd_disk_wal_fsync_duration_seconds_count";
    private static final String COMMITS = "etcd_disk_backend_commit_duration_seconds_count";

    public static DiskCounters of(MetricsSnapshot metrics) {
        return new DiskCounters(metrics.value(LOG_SYNCS), metrics.value(COMMITS));
    }

    DiskCounters plus(DiskCounters other) {
        return new DiskCounters(logSyncs + other.logSyncs, commits + other.commits);
    }

    public DiskCounters since(DiskCounters earlier) {
        return new DiskCounters(logSyncs - earlier.logSyncs, commits - earlier.commits);
    }
}
