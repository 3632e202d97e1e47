package io.quorate.engine.service.v3.service;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.quorate.api.common.LogFields;
import io.quorate.api.metrics.Histogram;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.api.proto.AlarmMember;
import io.quorate.api.proto.AlarmRequest;
import io.quorate.api.proto.AlarmResponse;
import io.quorate.api.proto.DefragmentRequest;
import io.quorate.api.proto.DefragmentResponse;
import io.quorate.api.proto.DowngradeRequest;
import io.quorate.api.proto.DowngradeResponse;
import io.quorate.api.proto.HashKVRequest;
import io.quorate.api.proto.HashKVResponse;
import io.quorate.api.proto.HashRequest;
import io.quorate.api.proto.HashResponse;
import io.quorate.api.proto.MaintenanceGrpc;
import io.quorate.api.proto.MoveLeaderRequest;
import io.quorate.api.proto.MoveLeaderResponse;
import io.quorate.api.proto.SnapshotRequest;
import io.quorate.api.proto.SnapshotResponse;
import io.quorate.api.proto.StatusRequest;
import io.quorate.api.proto.StatusResponse;
import io.quorate.engine.node.Cluster;
import io.quorate.engine.node.Kv;
import io.quorate.engine.node.Maintenance;
import io.quorate.engine.node.NodeStatus;
import io.quorate.engine.node.config.ServerVersion;
import io.quorate.engine.service.pipeline.Access;
import io.quorate.engine.service.pipeline.RequestContext;
import io.quorate.engine.service.v3.convert.Responses;
import io.quorate.engine.service.v3.rpc.Route;
import io.quorate.engine.service.v3.rpc.Rpc;
import io.quorate.engine.settings.Configuration;
import io.quorate.engine.settings.MemberSettings;
import io.quorate.engine.state.StoreHash;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.DowngradeInfo;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.mvcc.KvHash;

import java.lang.System.Logger.Level;
import java.util.List;
import java.util.function.Function;

/**
 * The Maintenance service: status, alarms, defragmentation, hashes, snapshots, leadership transfer
 * and downgrade.
 */
public final class MaintenanceService {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.service.v3");

    private final Maintenance maintenance;
    private final Cluster cluster;
    private final Kv kv;
    private final Configuration settings;
    private final Responses responses;

    /** The time taken to send a snapshot. */
    private final Histogram snapshotDuration;

    private final SnapshotSender.Limits snapshotLimits = SnapshotSender.Limits.defaults();

    public MaintenanceService(
            Maintenance maintenance,
            Cluster cluster,
            Kv kv,
            Configuration settings,
            Responses responses,
            MetricRegistry metrics) {
        this.maintenance = maintenance;
        this.cluster = cluster;
        this.kv = kv;
        this.settings = settings;
        this.responses = responses;
        this.snapshotDuration =
                metrics.histogram(
                        "etcd_disk_backend_snapshot_duration_seconds",
                        "The latency distribution of backend snapshots.",
                        Histogram.exponentialBuckets(0.01, 2, 17));
    }

    /** Returns the methods of this service. */
    public List<Route<?, ?>> routes() {
        return List.of(
                Rpc.of(MaintenanceGrpc.getStatusMethod())
                        .access(Access.USER)
                        .readOnly()
                        .servedByLearnerIf(_ -> true)
                        .unary(this::status),
                Rpc.of(MaintenanceGrpc.getAlarmMethod())
                        .access(Access.CHECKED_BY_HANDLER)
                        .readOnlyIf(MaintenanceService::isListing)
                        .audit((request, targets) ->
                                targets.add("alarm", request.getAlarm().name()))
                        .unary(this::alarm),
                Rpc.of(MaintenanceGrpc.getDefragmentMethod())
                        .access(Access.ROOT)
                        .unary(this::defragment),
                Rpc.of(MaintenanceGrpc.getHashMethod())
                        .access(Access.ROOT)
                        .readOnly()
                        .unary(this::hash),
                Rpc.of(MaintenanceGrpc.getHashKVMethod())
                        .access(Access.ROOT)
                        .readOnly()
                        .unary(this::hashKv),
                // Audited like a write, because it discloses all data and password hashes.
                Rpc.of(MaintenanceGrpc.getSnapshotMethod())
                        .access(Access.ROOT)
                        .servedByLearnerIf(_ -> true)
                        .serverStreaming(Function.identity(), this::snapshot),
                Rpc.of(MaintenanceGrpc.getMoveLeaderMethod())
                        .access(Access.ROOT_LINEARIZABLE)
                        .audit((request, targets) -> targets.addMember(request.getTargetID()))
                        .unary(this::moveLeader),
                Rpc.of(MaintenanceGrpc.getDowngradeMethod())
                        .access(Access.ROOT_LINEARIZABLE)
                        .unary(this::downgrade));
    }

    /** Lists, activates or deactivates alarms. */
    private AlarmResponse alarm(AlarmRequest request, RequestContext context) {
        context.require(isListing(request) ? Access.USER : Access.ROOT_LINEARIZABLE);
        return toAlarmResponse(executeAlarmRequest(request, context));
    }

    private static boolean isListing(AlarmRequest request) {
        return request.getAction() == AlarmRequest.AlarmAction.GET;
    }

    private Result.Alarms executeAlarmRequest(AlarmRequest request, RequestContext context) {
        Alarm alarm = new Alarm(request.getMemberID(), request.getAlarmValue());
        return switch (request.getAction()) {
            case GET -> activeAlarms(alarm.type(), context);
            case ACTIVATE -> (Result.Alarms) propose(context, new Command.RaiseAlarm(alarm));
            case DEACTIVATE -> (Result.Alarms) propose(context, new Command.ClearAlarm(alarm));
            case UNRECOGNIZED ->
                    throw Status.INVALID_ARGUMENT
                            .withDescription(
                                    "etcdserverpb.AlarmRequest.action "
                                            + request.getActionValue()
                                            + " is not known to this server; use GET, ACTIVATE or"
                                            + " DEACTIVATE")
                            .asRuntimeException();
        };
    }

    private Result.Alarms activeAlarms(int type, RequestContext context) {
        context.awaitReadIndex();
        List<Alarm> alarms =
                maintenance.alarms().stream()
                        .filter(alarm -> type == Alarm.NONE || alarm.type() == type)
                        .toList();
        return new Result.Alarms(kv.revision(), alarms);
    }

    private AlarmResponse toAlarmResponse(Result.Alarms result) {
        AlarmResponse.Builder response =
                AlarmResponse.newBuilder().setHeader(responses.header(result.revision()));
        for (Alarm alarm : result.alarms()) {
            response.addAlarms(
                    AlarmMember.newBuilder()
                            .setMemberID(alarm.memberId())
                            .setAlarmValue(alarm.type()));
        }
        return response.build();
    }

    /** The apply loop does not authorize alarms and downgrades, so their entries name no user. */
    private static Result propose(RequestContext context, Command command) {
        return context.propose(command, Caller.ANONYMOUS);
    }

    /** Defragments this member only, and responds once the space is reclaimed. */
    private DefragmentResponse defragment(DefragmentRequest request, RequestContext context) {
        LOG.log(Level.INFO, "starting defragment");
        try {
            maintenance.defragment();
        } catch (RuntimeException e) {
            LOG.log(
                    Level.WARNING,
                    "failed to defragment",
                    LogFields.of("error", String.valueOf(e.getMessage())));
            throw e;
        }
        LOG.log(Level.INFO, "finished defragment");
        return DefragmentResponse.getDefaultInstance();
    }

    /** Returns a hash of the whole store. */
    private HashResponse hash(HashRequest request, RequestContext context) {
        StoreHash hash = maintenance.hash();
        return HashResponse.newBuilder()
                .setHeader(responses.header(hash.revision()))
                .setHash(hash.hash())
                .build();
    }

    /**
     * Returns a hash of the key-value history, which is equal on all members for the same revision
     * range.
     */
    private HashKVResponse hashKv(HashKVRequest request, RequestContext context) {
        KvHash hash = maintenance.hashKv(request.getRevision());
        return HashKVResponse.newBuilder()
                .setHeader(responses.header(hash.revision()))
                .setHash(hash.hash())
                .setCompactRevision(hash.compactRevision())
                .setHashRevision(hash.hashRevision())
                .build();
    }

    /** Validates, enables or cancels a downgrade. */
    private DowngradeResponse downgrade(DowngradeRequest request, RequestContext context) {
        return DowngradeResponse.newBuilder()
                .setVersion(executeDowngrade(request, context))
                .setHeader(responses.header(kv.revision()))
                .build();
    }

    /** Performs the action and returns the previous cluster version, such as {@code 3.7}. */
    private String executeDowngrade(DowngradeRequest request, RequestContext context) {
        return switch (request.getAction()) {
            case VALIDATE -> {
                DowngradeValidator.Version target =
                        DowngradeValidator.parseTarget(request.getVersion());
                yield validateDowngrade(target, context);
            }
            case ENABLE -> {
                DowngradeValidator.Version target =
                        DowngradeValidator.parseTarget(request.getVersion());
                String currentVersion = validateDowngrade(target, context);
                propose(
                        context,
                        new Command.Downgrade(new DowngradeInfo(true, target.toVersionString())));
                yield currentVersion;
            }
            case CANCEL -> {
                context.awaitReadIndex();
                String currentVersion =
                        DowngradeValidator.majorMinor(cluster.membership().clusterVersion());
                if (cluster.membership().downgrade().enabled()) {
                    propose(context, new Command.Downgrade(DowngradeInfo.NONE));
                } else {
                    LOG.log(
                            Level.WARNING,
                            "failed to cancel downgrade",
                            LogFields.of("error", "etcdserver: no inflight downgrade job"));
                }
                yield currentVersion;
            }
            case UNRECOGNIZED -> throw EtcdError.UNKNOWN_METHOD.exception();
        };
    }

    private String validateDowngrade(DowngradeValidator.Version target, RequestContext context) {
        String currentVersion =
                DowngradeValidator.majorMinor(cluster.membership().clusterVersion());
        context.awaitReadIndex();
        DowngradeValidator.validateTarget(
                target, cluster.membership().clusterVersion(), cluster.membership().downgrade());
        return currentVersion;
    }

    /** Streams a snapshot of this member's current state. Does not need a leader. */
    private void snapshot(
            SnapshotRequest request,
            ServerCallStreamObserver<SnapshotResponse> stream,
            RequestContext context) {
        SnapshotSender.start(
                maintenance.storage(), kv, context, stream, snapshotDuration, snapshotLimits);
    }

    /** Transfers the leadership. As in etcd, the response has no header. */
    private MoveLeaderResponse moveLeader(MoveLeaderRequest request, RequestContext context) {
        cluster.moveLeader(request.getTargetID()).join();
        return MoveLeaderResponse.getDefaultInstance();
    }

    /** Returns this member's local status. Does not need a leader. */
    private StatusResponse status(StatusRequest request, RequestContext context) {
        NodeStatus status = maintenance.status();
        StatusResponse.Builder response =
                StatusResponse.newBuilder()
                        .setHeader(responses.header(kv.revision()))
                        .setVersion(ServerVersion.ETCD)
                        .setDbSize(status.dbSize())
                        .setLeader(status.leader())
                        .setRaftIndex(status.committedIndex())
                        .setRaftTerm(status.term())
                        .setRaftAppliedIndex(status.appliedIndex())
                        .setDbSizeInUse(status.dbSizeInUse())
                        .setIsLearner(status.learner())
                        .setStorageVersion(status.clusterVersion())
                        .setDbSizeQuota(MemberSettings.effectiveQuotaBytes(settings))
                        .setDowngradeInfo(downgradeInfoProto());
        if (status.leader() == 0) {
            response.addErrors(EtcdError.NO_LEADER.message());
        }
        maintenance.alarms().forEach(alarm -> response.addErrors(alarm.statusText()));
        return response.build();
    }

    private io.quorate.api.proto.DowngradeInfo downgradeInfoProto() {
        DowngradeInfo info = cluster.membership().downgrade();
        return io.quorate.api.proto.DowngradeInfo.newBuilder()
                .setEnabled(info.enabled())
                .setTargetVersion(info.targetVersion())
                .build();
    }
}
