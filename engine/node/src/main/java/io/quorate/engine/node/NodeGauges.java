package io.quorate.engine.node;

import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.state.watch.Watches;
import io.quorate.engine.v2store.V2StoreReader;

/** Registers the metrics that are read from a running member at each scrape, under etcd's names. */
final class NodeGauges {
    private NodeGauges() {}

    static void register(MetricRegistry registry, Node node) {
        registry.gauge(
                "etcd_server_id",
                "Server or member ID in hexadecimal format. 1 for 'server_id' label with current"
                        + " ID.",
                () -> 1,
                "server_id",
                Long.toHexString(node.cluster().memberId()));
        registry.gauge(
                "etcd_server_is_learner",
                "Whether or not this member is a learner. 1 if is, 0 otherwise.",
                () -> node.cluster().isLearner() ? 1 : 0);
        registry.gauge(
                "quorate_server_is_replica",
                "Whether this member is a read replica. 1 if it is, 0 otherwise.",
                () -> node.cluster().isReplica() ? 1 : 0);
        registry.gauge(
                "quorate_server_out_of_space",
                "Whether this member lacks disk space or memory. 1 if it does, 0 otherwise.",
                () -> node.cluster().isOutOfSpace() ? 1 : 0);
        registry.gauge(
                "quorate_server_leader_priority",
                "The leader priority that this member advertises. 0 while it is unfit to lead.",
                () -> node.cluster().leaderPriority());
        registry.gauge(
                "etcd_server_proposals_committed_total",
                "The total number of consensus proposals committed.",
                () -> node.cluster().committedIndex());
        registry.gauge(
                "etcd_server_proposals_applied_total",
                "The total number of consensus proposals applied.",
                () -> node.cluster().appliedIndex());
        registry.gauge(
                "etcd_server_proposals_pending",
                "The current number of pending proposals to commit.",
                () -> node.maintenance().pendingProposalCount());
        registry.gauge(
                "etcd_mvcc_db_total_size_in_bytes",
                "Total size of the underlying database physically allocated in bytes.",
                () -> node.maintenance().status().dbSize());
        registry.gauge(
                "etcd_mvcc_db_total_size_in_use_in_bytes",
                "Total size of the underlying database logically in use in bytes.",
                () -> node.maintenance().status().dbSizeInUse());
        registry.gauge(
                "etcd_debugging_mvcc_keys_total",
                "Total number of keys.",
                () -> node.state().kv().keyCount());
        registry.gauge(
                "etcd_debugging_auth_revision",
                "The current revision of auth store.",
                () -> node.state().auth().revision());
        registry.gauge(
                "etcd_debugging_mvcc_current_revision",
                "The current revision of store.",
                () -> node.state().revision());
        registry.gauge(
                "etcd_debugging_mvcc_compact_revision",
                "The revision of the last compaction in store.",
                () -> node.state().kv().compactRevision());
        registry.gauge(
                "quorate_cluster_protocol_version",
                "The cluster protocol version that this member has applied. 0 is compatible with"
                        + " etcd.",
                () -> node.state().protocol().version());
        registerWatchGauges(registry, node.state().watches());
        registerV2Gauges(registry, node.state().v2Store());
    }

    private static void registerV2Gauges(MetricRegistry registry, V2StoreReader store) {
        registry.counter(
                "etcd_debugging_store_expires_total",
                "Total number of expired keys.",
                store.statistics()::expiredCount);
        registry.counter(
                "etcd_debugging_store_watch_requests_total",
                "Total number of incoming watch requests (new or reestablished).",
                store.statistics()::watchCount);
        registry.gauge(
                "etcd_debugging_store_watchers",
                "Count of currently active watchers.",
                store::watcherCount);
    }

    private static void registerWatchGauges(MetricRegistry registry, Watches watches) {
        registry.gauge(
                "etcd_debugging_mvcc_watch_stream_total",
                "Total number of watch streams.",
                watches::openStreamCount);
        registry.gauge(
                "etcd_debugging_mvcc_watcher_total",
                "Total number of watchers.",
                watches::watcherCount);
        registry.gauge(
                "etcd_debugging_mvcc_slow_watcher_total",
                "Total number of unsynced slow watchers.",
                watches::slowWatcherCount);
        registry.counter(
                "etcd_debugging_mvcc_events_total",
                "Total number of events sent by this member.",
                watches::deliveredEventCount);
        registry.gauge(
                "etcd_debugging_mvcc_pending_events_total",
                "Total number of pending events to be sent.",
                watches::pendingEventCount);
    }
}
