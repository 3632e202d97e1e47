package io.quorate.engine.service.v3.service;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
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
import io.quorate.engine.node.Node;
import io.quorate.engine.node.NodeStatus;
import io.quorate.engine.node.config.ServerVersion;
import io.quorate.engine.node.settings.MemberSettings;
import io.quorate.engine.service.v3.config.ServiceSettings;
import io.quorate.engine.service.v3.convert.GrpcStatuses;
import io.quorate.engine.service.v3.convert.Responses;
import io.quorate.engine.service.v3.interceptor.AuthInterceptor;
import io.quorate.engine.service.v3.tracing.CallTrace;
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

/**
 * The Maintenance service: status, alarms, defragmentation, hashes, snapshots, leadership transfer
 * and downgrade.
 */
public final class MaintenanceService extends MaintenanceGrpc.MaintenanceImplBase {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.service.v3");

    private final Node node;
    private final AuthInterceptor authenticator;
    private final ServiceSettings settings;
    private final Responses responses;

    /** The time taken to send a snapshot. */
    private final Histogram snapshotDuration;

    private final SnapshotSender.Limits snapshotLimits = SnapshotSender.Limits.defaults();

    public MaintenanceService(
            Node node,
            AuthInterceptor authenticator,
            ServiceSettings settings,
            Responses responses,
            MetricRegistry metrics) {
        this.node = node;
        this.authenticator = authenticator;
        this.settings = settings;
        this.responses = responses;
        this.snapshotDuration =
                metrics.histogram(
                        "etcd_disk_backend_snapshot_duration_seconds",
                        "The latency distribution of backend snapshots.",
                        Histogram.exponentialBuckets(0.01, 2, 17));
    }

    /** Returns this member's local status. Does not need a leader. */
    @Override
    public void status(StatusRequest request, StreamObserver<StatusResponse> observer) {
        UnaryCalls.respond(
                observer,
                () -> {
                    authenticator.requireUser();
                    return status(node.status());
                });
    }

    /** Lists, activates or deactivates alarms. */
    @Override
    public void alarm(AlarmRequest request, StreamObserver<AlarmResponse> observer) {
        UnaryCalls.respond(
                observer,
                () -> {
                    if (request.getAction() == AlarmRequest.AlarmAction.GET) {
                        authenticator.requireUser();
                    } else {
                        authenticator.requireRootToPropose();
                    }
                    return toAlarmResponse(executeAlarmRequest(request));
                });
    }

    private Result.Alarms executeAlarmRequest(AlarmRequest request) {
        Alarm alarm = new Alarm(request.getMemberID(), request.getAlarmValue());
        return switch (request.getAction()) {
            case GET -> activeAlarms(alarm.type());
            case ACTIVATE -> (Result.Alarms) propose(new Command.RaiseAlarm(alarm));
            case DEACTIVATE -> (Result.Alarms) propose(new Command.ClearAlarm(alarm));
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

    private Result.Alarms activeAlarms(int type) {
        CallTrace.awaitReadBarrier(node);
        List<Alarm> alarms =
                node.alarms().stream()
                        .filter(alarm -> type == Alarm.NONE || alarm.type() == type)
                        .toList();
        return new Result.Alarms(node.state().revision(), alarms);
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

    private Result propose(Command command) {
        return CallTrace.propose(node, command, Caller.ANONYMOUS);
    }

    /** Defragments this member only, and responds once the space is reclaimed. */
    @Override
    public void defragment(DefragmentRequest request, StreamObserver<DefragmentResponse> observer) {
        UnaryCalls.respond(
                observer,
                () -> {
                    authenticator.requireRoot();
                    LOG.log(Level.INFO, "starting defragment");
                    try {
                        node.defragment();
                    } catch (RuntimeException e) {
                        LOG.log(
                                Level.WARNING,
                                "failed to defragment",
                                LogFields.of("error", String.valueOf(e.getMessage())));
                        throw e;
                    }
                    LOG.log(Level.INFO, "finished defragment");
                    return DefragmentResponse.getDefaultInstance();
                });
    }

    /** Returns a hash of the whole store. */
    @Override
    public void hash(HashRequest request, StreamObserver<HashResponse> observer) {
        UnaryCalls.respond(
                observer,
                () -> {
                    authenticator.requireRoot();
                    StoreHash hash = node.hash();
                    return HashResponse.newBuilder()
                            .setHeader(responses.header(hash.revision()))
                            .setHash(hash.hash())
                            .build();
                });
    }

    /**
     * Returns a hash of the key-value history, which is equal on all members for the same revision
     * range.
     */
    @Override
    public void hashKV(HashKVRequest request, StreamObserver<HashKVResponse> observer) {
        UnaryCalls.respond(
                observer,
                () -> {
                    authenticator.requireRoot();
                    return hash(node.hashKv(request.getRevision()));
                });
    }

    /** Validates, enables or cancels a downgrade. */
    @Override
    public void downgrade(DowngradeRequest request, StreamObserver<DowngradeResponse> observer) {
        UnaryCalls.respond(
                observer,
                () -> {
                    authenticator.requireRootToPropose();
                    return DowngradeResponse.newBuilder()
                            .setVersion(downgrade(request))
                            .setHeader(responses.header(node.state().revision()))
                            .build();
                });
    }

    /** Performs the action and returns the previous cluster version, such as {@code 3.7}. */
    private String downgrade(DowngradeRequest request) {
        return switch (request.getAction()) {
            case VALIDATE -> {
                DowngradeValidator.Version target =
                        DowngradeValidator.parseTarget(request.getVersion());
                yield validateDowngrade(target);
            }
            case ENABLE -> {
                DowngradeValidator.Version target =
                        DowngradeValidator.parseTarget(request.getVersion());
                String currentVersion = validateDowngrade(target);
                propose(new Command.Downgrade(new DowngradeInfo(true, target.toVersionString())));
                yield currentVersion;
            }
            case CANCEL -> {
                CallTrace.awaitReadBarrier(node);
                String currentVersion =
                        DowngradeValidator.majorMinor(node.state().membership().clusterVersion());
                if (node.state().membership().downgrade().enabled()) {
                    propose(new Command.Downgrade(DowngradeInfo.NONE));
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

    private String validateDowngrade(DowngradeValidator.Version target) {
        String currentVersion =
                DowngradeValidator.majorMinor(node.state().membership().clusterVersion());
        CallTrace.awaitReadBarrier(node);
        DowngradeValidator.validateTarget(
                target,
                node.state().membership().clusterVersion(),
                node.state().membership().downgrade());
        return currentVersion;
    }

    /** Streams a snapshot of this member's current state. Does not need a leader. */
    @Override
    public void snapshot(SnapshotRequest request, StreamObserver<SnapshotResponse> observer) {
        try {
            authenticator.requireRoot();
        } catch (RuntimeException e) {
            observer.onError(GrpcStatuses.status(e).asRuntimeException());
            return;
        }
        SnapshotSender.start(
                node.state(),
                (ServerCallStreamObserver<SnapshotResponse>) observer,
                snapshotDuration,
                snapshotLimits);
    }

    /** Transfers the leadership. As in etcd, the response has no header. */
    @Override
    public void moveLeader(MoveLeaderRequest request, StreamObserver<MoveLeaderResponse> observer) {
        UnaryCalls.respond(
                observer,
                () -> {
                    authenticator.requireRootToPropose();
                    node.moveLeader(request.getTargetID()).join();
                    return MoveLeaderResponse.getDefaultInstance();
                });
    }

    private HashKVResponse hash(KvHash hash) {
        return HashKVResponse.newBuilder()
                .setHeader(responses.header(hash.revision()))
                .setHash(hash.hash())
                .setCompactRevision(hash.compactRevision())
                .setHashRevision(hash.hashRevision())
                .build();
    }

    private StatusResponse status(NodeStatus status) {
        StatusResponse.Builder response =
                StatusResponse.newBuilder()
                        .setHeader(responses.header(node.state().revision()))
                        .setVersion(ServerVersion.ETCD)
                        .setDbSize(status.dbSize())
                        .setLeader(status.leader())
                        .setRaftIndex(status.committedIndex())
                        .setRaftTerm(status.term())
                        .setRaftAppliedIndex(status.appliedIndex())
                        .setDbSizeInUse(status.dbSizeInUse())
                        .setIsLearner(status.learner())
                        .setStorageVersion(status.clusterVersion())
                        .setDbSizeQuota(MemberSettings.effectiveQuotaBytes(settings.values()))
                        .setDowngradeInfo(downgradeInfoProto());
        if (status.leader() == 0) {
            response.addErrors(EtcdError.NO_LEADER.message());
        }
        node.alarms().forEach(alarm -> response.addErrors(alarm.statusText()));
        return response.build();
    }

    private io.quorate.api.proto.DowngradeInfo downgradeInfoProto() {
        DowngradeInfo info = node.state().membership().downgrade();
        return io.quorate.api.proto.DowngradeInfo.newBuilder()
                .setEnabled(info.enabled())
                .setTargetVersion(info.targetVersion())
                .build();
    }
}
