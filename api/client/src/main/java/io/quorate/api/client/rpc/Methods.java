package io.quorate.api.client.rpc;

import io.grpc.MethodDescriptor;
import io.quorate.api.proto.AlarmRequest;
import io.quorate.api.proto.AuthGrpc;
import io.quorate.api.proto.ClusterGrpc;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.MaintenanceGrpc;
import io.quorate.api.proto.MemberListRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.SnapshotRequest;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.WatchGrpc;
import io.quorate.api.proto.election.ElectionGrpc;
import io.quorate.api.proto.lock.LockGrpc;

import org.jspecify.annotations.Nullable;

import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What the client knows about the methods of etcd's API. */
public final class Methods {
    private static final Set<String> READS =
            names(
                    KVGrpc.getRangeMethod(),
                    KVGrpc.getRangeStreamMethod(),
                    LeaseGrpc.getLeaseTimeToLiveMethod(),
                    LeaseGrpc.getLeaseLeasesMethod(),
                    ElectionGrpc.getLeaderMethod(),
                    ElectionGrpc.getObserveMethod(),
                    ClusterGrpc.getMemberListMethod(),
                    MaintenanceGrpc.getStatusMethod(),
                    MaintenanceGrpc.getHashMethod(),
                    MaintenanceGrpc.getHashKVMethod(),
                    MaintenanceGrpc.getSnapshotMethod(),
                    AuthGrpc.getAuthenticateMethod(),
                    AuthGrpc.getAuthStatusMethod(),
                    AuthGrpc.getUserGetMethod(),
                    AuthGrpc.getUserListMethod(),
                    AuthGrpc.getRoleGetMethod(),
                    AuthGrpc.getRoleListMethod());

    private static final Set<String> IDEMPOTENT_WRITES =
            names(
                    LeaseGrpc.getLeaseGrantMethod(),
                    LeaseGrpc.getLeaseRevokeMethod(),
                    LeaseGrpc.getLeaseKeepAliveMethod(),
                    MaintenanceGrpc.getAlarmMethod(),
                    MaintenanceGrpc.getMoveLeaderMethod());

    private static final Set<String> REPLICATED_SERVICES =
            Set.of(
                    KVGrpc.SERVICE_NAME,
                    WatchGrpc.SERVICE_NAME,
                    LeaseGrpc.SERVICE_NAME,
                    LockGrpc.SERVICE_NAME,
                    ElectionGrpc.SERVICE_NAME,
                    ClusterGrpc.SERVICE_NAME,
                    AuthGrpc.SERVICE_NAME);

    private Methods() {}

    private static Set<String> names(MethodDescriptor<?, ?>... methods) {
        return Stream.of(methods)
                .map(MethodDescriptor::getFullMethodName)
                .collect(Collectors.toUnmodifiableSet());
    }

    /** Returns how a request may be retried. A method that etcd does not have is never repeated. */
    public static RetryPolicy retryPolicy(MethodDescriptor<?, ?> method, Object request) {
        String name = method.getFullMethodName();
        if (READS.contains(name) || (request instanceof TxnRequest txn && isReadOnly(txn))) {
            return RetryPolicy.READ;
        }
        return IDEMPOTENT_WRITES.contains(name)
                ? RetryPolicy.IDEMPOTENT
                : RetryPolicy.NON_IDEMPOTENT;
    }

    /** Returns whether a member answers a unary method within its request timeout. */
    static boolean isShort(MethodDescriptor<?, ?> method) {
        String service = method.getServiceName();
        return KVGrpc.SERVICE_NAME.equals(service) || LeaseGrpc.SERVICE_NAME.equals(service);
    }

    /** Returns false for a request that a member answers from its own state. */
    public static boolean needsLeader(MethodDescriptor<?, ?> method, @Nullable Object request) {
        return switch (request) {
            case RangeRequest range -> !range.getSerializable();
            case TxnRequest txn -> !isSerializable(txn);
            case MemberListRequest list -> list.getLinearizable();
            case SnapshotRequest snapshot -> true;
            case AlarmRequest alarm -> alarm.getAction() == AlarmRequest.AlarmAction.GET;
            case null, default ->
                    REPLICATED_SERVICES.contains(String.valueOf(method.getServiceName()));
        };
    }

    private static boolean isReadOnly(TxnRequest txn) {
        return allOperations(
                txn,
                op ->
                        op.hasRequestRange()
                                || (op.hasRequestTxn() && isReadOnly(op.getRequestTxn())));
    }

    private static boolean isSerializable(TxnRequest txn) {
        return txn.getSuccessCount() + txn.getFailureCount() > 0
                && allOperations(txn, op -> op.getRequestRange().getSerializable());
    }

    private static boolean allOperations(TxnRequest txn, Predicate<RequestOp> test) {
        return txn.getSuccessList().stream().allMatch(test)
                && txn.getFailureList().stream().allMatch(test);
    }
}
