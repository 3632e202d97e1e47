package io.quorate.engine.node.metrics;

import io.quorate.api.metrics.Counter;
import io.quorate.api.metrics.Gauge;
import io.quorate.api.metrics.Histogram;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.node.config.ServerVersion;
import io.quorate.engine.node.lease.LeaseMetrics;
import io.quorate.engine.settings.Configuration;
import io.quorate.engine.state.StateReader;
import io.quorate.engine.state.model.Alarm;

import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** The metrics of a member, under etcd's names. */
public final class NodeMetrics {
    private static final double[] APPLY_BUCKETS = Histogram.exponentialBuckets(0.0001, 2, 20);

    private static final double[] DISK_BUCKETS = Histogram.exponentialBuckets(0.001, 2, 14);

    private static final double[] REQUEST_BUCKETS = Histogram.exponentialBuckets(0.001, 2, 14);

    public final Gauge hasLeader;
    public final Gauge isLeader;
    public final Counter leaderChanges;
    public final Counter proposalsFailed;
    public final Counter slowReadIndexes;
    public final Counter readIndexesFailed;
    public final MvccMetrics mvcc;
    public final Counter compactedKeys;
    public final Histogram compactionPause;
    public final Histogram compactionTotalDuration;
    public final Counter learnersPromoted;
    public final Counter lateHeartbeats;
    public final Gauge snapshotApplyInProgress;
    public final Gauge logBytesWritten;
    public final Gauge openViews;
    public final Gauge lastCompactionTime;
    public final CheckpointDurations checkpoints;
    public final SnapshotMetrics snapshots;
    public final LeaseMetrics leases;
    public final Histogram indexCompactionPause;
    public final Histogram stateCommitDuration;

    private final MetricRegistry registry;
    private final Set<Gauge> stateGauges = ConcurrentHashMap.newKeySet();
    private final Map<String, Histogram> applyDurations = new ConcurrentHashMap<>();
    private final Map<String, Histogram> requestDurations = new ConcurrentHashMap<>();

    public NodeMetrics(MetricRegistry registry) {
        this.registry = registry;
        hasLeader =
                registry.gauge(
                        "etcd_server_has_leader",
                        "Whether or not a leader exists. 1 is existence, 0 is not.");
        isLeader =
                registry.gauge(
                        "etcd_server_is_leader",
                        "Whether or not this member is a leader. 1 if is, 0 otherwise.");
        leaderChanges =
                registry.counter(
                        "etcd_server_leader_changes_seen_total",
                        "The number of leader changes seen.");
        proposalsFailed =
                registry.counter(
                        "etcd_server_proposals_failed_total",
                        "The total number of failed proposals seen.");
        slowReadIndexes =
                registry.counter(
                        "etcd_server_slow_read_indexes_total",
                        "The total number of pending read indexes not in sync with leader's"
                                + " or timed out read index requests.");
        readIndexesFailed =
                registry.counter(
                        "etcd_server_read_indexes_failed_total",
                        "The total number of failed read indexes seen.");
        mvcc = new MvccMetrics(registry);
        learnersPromoted =
                registry.counter(
                        "etcd_server_learner_promote_successes",
                        "The total number of successful learner promotions while this member is"
                                + " leader.");
        compactedKeys =
                registry.counter(
                        "etcd_debugging_mvcc_db_compaction_keys_total",
                        "Total number of db keys compacted.");
        compactionPause =
                registry.histogram(
                        "etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds",
                        "Bucketed histogram of db compaction pause duration.",
                        Histogram.exponentialBuckets(1, 2, 13));
        compactionTotalDuration =
                registry.histogram(
                        "etcd_debugging_mvcc_db_compaction_total_duration_milliseconds",
                        "Bucketed histogram of db compaction total duration.",
                        Histogram.exponentialBuckets(100, 2, 14));
        lateHeartbeats =
                registry.counter(
                        "etcd_server_heartbeat_send_failures_total",
                        "The total number of leader heartbeat send failures (likely overloaded from"
                                + " slow disk).");
        snapshotApplyInProgress =
                registry.gauge(
                        "etcd_server_snapshot_apply_in_progress_total",
                        "1 if the server is applying the incoming snapshot. 0 if none.");
        logBytesWritten =
                registry.gauge(
                        "etcd_disk_wal_write_bytes_total", "Total number of bytes written in WAL.");
        openViews =
                registry.gauge(
                        "etcd_mvcc_db_open_read_transactions",
                        "The number of currently open read transactions");
        lastCompactionTime =
                registry.gauge(
                        "etcd_debugging_mvcc_db_compaction_last",
                        "The unix time of the last db compaction. Resets to 0 on start.");
        checkpoints =
                new CheckpointDurations(
                        registry.histogram(
                                "etcd_debugging_snap_save_marshalling_duration_seconds",
                                "The marshalling cost distributions of save called by snapshot.",
                                DISK_BUCKETS),
                        registry.histogram(
                                "etcd_snap_fsync_duration_seconds",
                                "The latency distributions of fsync called by snap.",
                                DISK_BUCKETS),
                        registry.histogram(
                                "etcd_debugging_snap_save_total_duration_seconds",
                                "The total latency distributions of save called by snapshot.",
                                DISK_BUCKETS));
        snapshots = new SnapshotMetrics(registry);
        leases = new LeaseMetrics(registry);
        indexCompactionPause =
                registry.histogram(
                        "etcd_debugging_mvcc_index_compaction_pause_duration_milliseconds",
                        "Bucketed histogram of index compaction pause duration.",
                        Histogram.exponentialBuckets(0.5, 2, 14));
        stateCommitDuration = StorageMetrics.commitHistogram(registry);
        registry.gauge(
                "etcd_server_go_version",
                "Which Go version server is running with. 1 for 'server_go_version' label with"
                        + " current version.",
                () -> 1,
                "server_go_version",
                "java" + Runtime.version());
        registry.gauge(
                "etcd_server_version",
                "Which version is running. 1 for 'server_version' label with current version.",
                () -> 1,
                "server_version",
                ServerVersion.ETCD);
    }

    /**
     * Checkpoint durations, reported under the names of etcd's snapshot file metrics.
     *
     * @param submit the time to pass the applied changes to the store
     * @param flush the time from then until they are durable
     * @param total the sum of both
     */
    public record CheckpointDurations(Histogram submit, Histogram flush, Histogram total) {}

    /**
     * Recomputes the member and alarm gauges from the state store, at startup and after a snapshot
     * is installed. Must not run concurrently with the apply thread.
     */
    public void reloadStateGauges(long localId, StateReader state) {
        Set<Gauge> activeGauges = new HashSet<>();
        state.membership()
                .members()
                .forEach(member -> activeGauges.add(knownPeerGauge(localId, member.id())));
        state.alarms().forEach(alarm -> activeGauges.add(alarmGauge(alarm)));
        stateGauges.forEach(gauge -> gauge.set(activeGauges.contains(gauge) ? 1 : 0));
    }

    /** Returns a log of slow requests that counts them in this registry. */
    public SlowApplyLog slowApplyLog(Configuration settings) {
        return new SlowApplyLog(settings, registry);
    }

    private Gauge stateGauge(String name, String help, String... labels) {
        Gauge gauge = registry.gauge(name, help, labels);
        stateGauges.add(gauge);
        return gauge;
    }

    /**
     * Updates the cluster version gauge.
     *
     * @param from the previous version, or empty if there was none
     * @param to the new version, such as {@code 3.7.0}; the label has only the major and minor
     *     parts
     */
    public void clusterVersion(String from, String to) {
        if (!from.isEmpty()) {
            clusterVersion(from).set(0);
        }
        clusterVersion(to).set(1);
    }

    private Gauge clusterVersion(String version) {
        return registry.gauge(
                "etcd_cluster_version",
                "Which version is running. 1 for 'cluster_version' label with current cluster"
                        + " version",
                "cluster_version",
                ServerVersion.majorMinor(version));
    }

    public Gauge alarmGauge(Alarm alarm) {
        return stateGauge(
                "etcd_debugging_server_alarms",
                "Alarms for every member in cluster. 1 for 'server_id' label with current ID. 2 for"
                        + " 'alarm_type' label with type of this alarm",
                "server_id",
                Long.toHexString(alarm.memberId()),
                "alarm_type",
                alarm.typeName());
    }

    /** Returns the gauge that is 1 for a current member and 0 for a removed one. */
    public Gauge knownPeerGauge(long localId, long remoteId) {
        return stateGauge(
                "etcd_network_known_peers",
                "The current number of known peers.",
                "Local",
                Long.toHexString(localId),
                "Remote",
                Long.toHexString(remoteId));
    }

    /**
     * Counts a failed learner promotion.
     *
     * @param reason etcd's error message
     */
    public void recordPromotionFailure(String reason) {
        registry.counter(
                        "etcd_server_learner_promote_failures",
                        "The total number of failed learner promotions (likely learner not ready)"
                                + " while this member is leader.",
                        "Reason",
                        reason)
                .increment();
    }

    /**
     * Records the latency of a local request.
     *
     * @param type etcd's name for the request, such as {@code Put}
     */
    public void recordRequest(String type, boolean success, long nanos) {
        String key = success ? type : type + "!";
        Histogram histogram = requestDurations.get(key);
        if (histogram == null) {
            histogram =
                    requestDurations.computeIfAbsent(
                            key, k -> requestDurationHistogram(type, success));
        }
        histogram.observeNanos(nanos);
    }

    private Histogram requestDurationHistogram(String type, boolean success) {
        return registry.histogram(
                "etcd_server_request_duration_seconds",
                "Response latency distribution in seconds for each type.",
                REQUEST_BUCKETS,
                "type",
                type,
                "success",
                Boolean.toString(success));
    }

    /**
     * Records the duration of an apply.
     *
     * @param op etcd's name for the request, such as {@code Put}
     */
    public void recordApply(String op, boolean success, long nanos) {
        String key = success ? op : op + "!";
        Histogram histogram = applyDurations.get(key);
        if (histogram == null) {
            histogram =
                    applyDurations.computeIfAbsent(key, k -> applyDurationHistogram(op, success));
        }
        histogram.observeNanos(nanos);
    }

    private Histogram applyDurationHistogram(String op, boolean success) {
        return registry.histogram(
                "etcd_server_apply_duration_seconds",
                "The latency distributions of v2 apply called by backend.",
                APPLY_BUCKETS,
                "version",
                "v3",
                "op",
                op,
                "success",
                Boolean.toString(success));
    }
}
