package io.quorate.engine.node.apply;

import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.ByteSizes;
import io.quorate.api.common.LogFields;
import io.quorate.engine.node.config.ServerVersion;
import io.quorate.engine.node.metrics.NodeMetrics;
import io.quorate.engine.node.metrics.SlowApplyLog;
import io.quorate.engine.raft.confchange.ConfChange;
import io.quorate.engine.state.StateReader;
import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.Member;
import io.quorate.engine.state.mvcc.CompactionReport;
import io.quorate.engine.state.mvcc.KvHash;
import io.quorate.spi.storage.LogIdentity;

import java.time.Duration;
import java.time.InstantSource;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Updates metrics and writes log messages for applied commands. Confined to the apply thread. */
public final class ApplyObserver {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.node");

    private final NodeMetrics metrics;
    private final LogIdentity identity;
    private final CompletableFuture<Void> versionKnown;
    private final Runnable onVersionChangeNeeded;
    private final SlowApplyLog slowApplies;
    private final InstantSource wallClock;
    private String clusterVersion;

    /**
     * Creates the observer.
     *
     * @param clusterVersion the cluster version in the state machine, or empty if there is none
     * @param versionKnown completed once a cluster version is set
     * @param onVersionChangeNeeded called when the cluster version may have to change
     */
    public ApplyObserver(
            NodeMetrics metrics,
            LogIdentity identity,
            String clusterVersion,
            CompletableFuture<Void> versionKnown,
            Runnable onVersionChangeNeeded,
            SlowApplyLog slowApplies,
            InstantSource wallClock) {
        this.metrics = metrics;
        this.identity = identity;
        this.clusterVersion = clusterVersion;
        this.versionKnown = versionKnown;
        this.onVersionChangeNeeded = onVersionChangeNeeded;
        this.slowApplies = slowApplies;
        this.wallClock = wallClock;
        if (!clusterVersion.isEmpty()) {
            metrics.clusterVersion("", clusterVersion);
            versionKnown.complete(null);
        }
    }

    void onApplied(Command command, Result result, long nanos) {
        recordApplyDuration(command, true, nanos);
        switch (command) {
            case Command.Put put -> metrics.mvcc.recordWrite(put, result);
            case Command.DeleteRange delete -> metrics.mvcc.recordWrite(delete, result);
            case Command.Txn txn -> metrics.mvcc.recordWrite(txn, result);
            case Command.Compact compact -> {}
            case Command.BeginRestore restore -> {}
            case Command.CompleteRestore restore -> {}
            case Command.LeaseGrant grant -> metrics.leases.recordGrant(grant.request().getTTL());
            case Command.LeaseRevoke revoke -> metrics.leases.recordRevocation();
            case Command.LeaseCheckpoint checkpoint -> {}
            case Command.MemberAdd add -> {}
            case Command.MemberRemove remove -> {}
            case Command.MemberUpdate update -> {}
            case Command.MemberPromote promote -> {}
            case Command.MemberAttributes attributes -> {}
            case Command.ClusterVersion(String version, var _) -> {
                if (!version.equals(clusterVersion)) onClusterVersionChanged(version);
            }
            case Command.RaiseAlarm raise -> updateMetrics((Result.Alarms) result, 1);
            case Command.ClearAlarm clear -> updateMetrics((Result.Alarms) result, 0);
            case Command.Downgrade downgrade -> onVersionChangeNeeded.run();
            case Command.V2Write change -> {}
            case AuthCommand auth -> AuthChangeLogger.logApplied(auth);
        }
    }

    void onLeaseKeysDeleted(long count) {
        metrics.mvcc.recordRevocation(count);
    }

    /** Records whether a received snapshot is being applied. */
    void setSnapshotInProgress(boolean inProgress) {
        metrics.snapshotApplyInProgress.set(inProgress ? 1 : 0);
    }

    /** Records how long it took to install a snapshot durably. */
    void onSnapshotApplied(long nanos) {
        metrics.snapshots.recordFsync(nanos);
    }

    /** Reloads the gauges after a snapshot has replaced the state store. */
    void onSnapshotApplied(StateReader state) {
        metrics.reloadStateGauges(identity.memberId(), state);
        state.membership()
                .clusterVersion()
                .filter(version -> !version.equals(clusterVersion))
                .ifPresent(this::onClusterVersionChanged);
    }

    void onRejected(Command command, long nanos) {
        recordApplyDuration(command, false, nanos);
    }

    void onMembershipChanged(Command change) {
        switch (change) {
            case Command.MemberAdd(Member member) -> onMemberAdded(member);
            case Command.MemberRemove(long id) -> {
                metrics.knownPeerGauge(identity.memberId(), id).set(0);
                LOG.log(INFO, "removed member", logFields("removed-remote-peer-id", id));
            }
            case Command.MemberUpdate(long id, var urls) -> {
                var fields = logFields("updated-remote-peer-id", id);
                fields.put("updated-remote-peer-urls", urls);
                LOG.log(INFO, "updated member", fields);
            }
            case Command.MemberPromote(long id) -> {
                metrics.learnersPromoted.increment();
                LOG.log(INFO, "promote member", logFields("promoted-member-id", id));
            }
            default -> throw new IllegalArgumentException("not a membership change: " + change);
        }
    }

    private Map<String, Object> logFields(String idFieldName, long id) {
        return LogFields.of(
                "cluster-id",
                Long.toHexString(identity.clusterId()),
                "local-member-id",
                Long.toHexString(identity.memberId()),
                idFieldName,
                Long.toHexString(id));
    }

    private void onMemberAdded(Member member) {
        metrics.knownPeerGauge(identity.memberId(), member.id()).set(1);
        var fields = logFields("added-peer-id", member.id());
        fields.put("added-peer-peer-urls", member.peerUrls());
        fields.put("added-peer-is-learner", member.learner());
        LOG.log(INFO, "added member", fields);
    }

    void onRejected(ConfChange change, EtcdException rejection) {
        LOG.log(
                WARNING,
                "rejected a membership change",
                LogFields.of(
                        "local-member-id",
                        Long.toHexString(identity.memberId()),
                        "change",
                        change.steps().toString(),
                        "error",
                        String.valueOf(rejection.getMessage())));
    }

    private void recordApplyDuration(Command command, boolean success, long nanos) {
        String op = operationName(command);
        metrics.recordApply(op, success, nanos);
        if (slowApplies.isSlow(nanos)) slowApplies.reportCommand(command, op, nanos);
    }

    private void updateMetrics(Result.Alarms result, int gaugeValue) {
        for (Alarm alarm : result.alarms()) {
            metrics.alarmGauge(alarm).set(gaugeValue);
            LOG.log(
                    WARNING,
                    gaugeValue == 1 ? "alarm raised" : "alarm disarmed",
                    LogFields.of(
                            "alarm", alarm.typeName(), "from", Long.toHexString(alarm.memberId())));
        }
    }

    /** Records how long one compaction step occupied the apply thread. */
    void onCompactionStep(long nanos) {
        metrics.compactionPause.observe(nanos / 1_000_000);
    }

    /** Logs that responses lose their revisions so that compaction can free space. */
    void onReadersAborted() {
        LOG.log(
                WARNING,
                "aborting responses from compacted revisions, because the state exceeds the backend"
                        + " quota or its memory share");
    }

    /** Logs that a command was applied although the state store exceeds the quota. */
    void onQuotaExceeded(long quotaBytes) {
        LOG.log(
                WARNING,
                "message exceeded backend quota; raising alarm",
                LogFields.of(
                        "quota-size-bytes",
                        quotaBytes,
                        "quota-size",
                        ByteSizes.format(quotaBytes),
                        "error",
                        EtcdError.NO_SPACE.message()));
    }

    /** Records a completed compaction. */
    void onCompacted(CompactionReport report, long nanos, long dbSize, long dbSizeInUse) {
        metrics.compactedKeys.add(report.deletedRecords());
        // The index is compacted together with the records, so it has no pause of its own.
        metrics.indexCompactionPause.observe(0);
        metrics.compactionTotalDuration.observe(nanos / 1_000_000);
        metrics.lastCompactionTime.set(wallClock.millis() / 1000);
        var fields =
                LogFields.of(
                        "compact-revision",
                        report.revision(),
                        "took",
                        Duration.ofNanos(nanos),
                        "number-of-keys-compacted",
                        report.deletedRecords());
        report.hash().ifPresent(hash -> fields.put("hash", Integer.toUnsignedLong(hash.hash())));
        fields.putAll(
                LogFields.of(
                        "current-db-size-bytes",
                        dbSize,
                        "current-db-size",
                        ByteSizes.format(dbSize),
                        "current-db-size-in-use-bytes",
                        dbSizeInUse,
                        "current-db-size-in-use",
                        ByteSizes.format(dbSizeInUse)));
        LOG.log(INFO, "finished scheduled compaction", fields);
        if (report.hash().isEmpty()) {
            LOG.log(INFO, "compaction was not hashed; skip storing compaction hash value");
            return;
        }
        KvHash hash = report.hash().get();
        LOG.log(
                INFO,
                "storing new hash",
                LogFields.of(
                        "hash",
                        Integer.toUnsignedLong(hash.hash()),
                        "revision",
                        hash.hashRevision(),
                        "compact-revision",
                        hash.compactRevision()));
    }

    private void onClusterVersionChanged(String version) {
        String from = ServerVersion.majorMinor(clusterVersion);
        String to = ServerVersion.majorMinor(version);
        String clusterId = Long.toHexString(identity.clusterId());
        String memberId = Long.toHexString(identity.memberId());
        if (from.isEmpty()) {
            LOG.log(
                    INFO,
                    "set initial cluster version",
                    LogFields.of(
                            "cluster-id",
                            clusterId,
                            "local-member-id",
                            memberId,
                            "cluster-version",
                            to));
        } else {
            LOG.log(
                    INFO,
                    "updated cluster version",
                    LogFields.of(
                            "cluster-id",
                            clusterId,
                            "local-member-id",
                            memberId,
                            "from",
                            from,
                            "to",
                            to));
        }
        LOG.log(INFO, "enabled capabilities for version", LogFields.of("cluster-version", to));
        metrics.clusterVersion(clusterVersion, version);
        clusterVersion = version;
        versionKnown.complete(null);
    }

    /** Returns etcd's name for a request, as used in metric labels. */
    public static String operationName(Command command) {
        return switch (command) {
            case Command.Put put -> "Put";
            case Command.DeleteRange delete -> "DeleteRange";
            case Command.Txn txn -> "Txn";
            case Command.Compact compact -> "Compaction";
            case Command.LeaseGrant grant -> "LeaseGrant";
            case Command.LeaseRevoke revoke -> "LeaseRevoke";
            case Command.LeaseCheckpoint checkpoint -> "LeaseCheckpoint";
            case Command.MemberAdd add -> "MemberAdd";
            case Command.MemberRemove remove -> "MemberRemove";
            case Command.MemberUpdate update -> "MemberUpdate";
            case Command.MemberPromote promote -> "MemberPromote";
            case Command.MemberAttributes attributes -> "ClusterMemberAttrSet";
            case Command.ClusterVersion version -> "ClusterVersionSet";
            case Command.BeginRestore restore -> "BeginRestore";
            case Command.CompleteRestore restore -> "CompleteRestore";
            case Command.RaiseAlarm raise -> "Alarm";
            case Command.ClearAlarm clear -> "Alarm";
            case Command.Downgrade downgrade -> "DowngradeInfoSet";
            case Command.V2Write change -> "V2";
            case AuthCommand auth -> AuthChangeLogger.operationName(auth);
        };
    }
}
