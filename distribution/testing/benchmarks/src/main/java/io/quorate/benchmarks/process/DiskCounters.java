package io.quorate.benchmarks.process;

/**
 * A server's fsync counters, as reported by its metrics.
 *
 * @param logSyncs the number of WAL fsyncs
 * @param commits the number of state store commits, each of which takes one or two fsyncs
 */
public record DiskCounters(double logSyncs, double commits) {
    static final DiskCounters ZERO = new DiskCounters(0, 0);

    private static final String LOG_SYNCS = "etcd_disk_wal_fsync_duration_seconds_count";

    /** Unlike {@code etcd_disk_backend_commit_duration_seconds}, excludes lazy commits. */
    private static final String COMMITS =
            "etcd_debugging_disk_backend_commit_write_duration_seconds_count";

    /** Parses a response of {@code /metrics}. */
    public static DiskCounters fromMetrics(String metrics) {
        return new DiskCounters(value(metrics, LOG_SYNCS), value(metrics, COMMITS));
    }

    private static double value(String metrics, String name) {
        return metrics.lines()
                .filter(line -> line.startsWith(name + " "))
                .mapToDouble(line -> Double.parseDouble(line.substring(name.length())))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("metric not found: " + name));
    }

    DiskCounters plus(DiskCounters other) {
        return new DiskCounters(logSyncs + other.logSyncs, commits + other.commits);
    }

    public DiskCounters since(DiskCounters earlier) {
        return new DiskCounters(logSyncs - earlier.logSyncs, commits - earlier.commits);
    }
}
