package io.quorate.engine.service.v3.interceptor;

import com.google.protobuf.ByteString;

import io.quorate.api.proto.AlarmRequest;
import io.quorate.api.proto.AuthGrpc;
import io.quorate.api.proto.AuthRoleAddRequest;
import io.quorate.api.proto.AuthRoleDeleteRequest;
import io.quorate.api.proto.AuthRoleGetRequest;
import io.quorate.api.proto.AuthRoleGrantPermissionRequest;
import io.quorate.api.proto.AuthRoleRevokePermissionRequest;
import io.quorate.api.proto.AuthUserAddRequest;
import io.quorate.api.proto.AuthUserChangePasswordRequest;
import io.quorate.api.proto.AuthUserDeleteRequest;
import io.quorate.api.proto.AuthUserGetRequest;
import io.quorate.api.proto.AuthUserGrantRoleRequest;
import io.quorate.api.proto.AuthUserRevokeRoleRequest;
import io.quorate.api.proto.AuthenticateRequest;
import io.quorate.api.proto.ClusterGrpc;
import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.LeaseGrantRequest;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.LeaseKeepAliveRequest;
import io.quorate.api.proto.LeaseRevokeRequest;
import io.quorate.api.proto.LeaseTimeToLiveRequest;
import io.quorate.api.proto.MaintenanceGrpc;
import io.quorate.api.proto.MemberPromoteRequest;
import io.quorate.api.proto.MemberRemoveRequest;
import io.quorate.api.proto.MemberUpdateRequest;
import io.quorate.api.proto.MoveLeaderRequest;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.WatchGrpc;
import io.quorate.api.proto.election.CampaignRequest;
import io.quorate.api.proto.election.ElectionGrpc;
import io.quorate.api.proto.election.LeaderRequest;
import io.quorate.api.proto.election.ProclaimRequest;
import io.quorate.api.proto.election.ResignRequest;
import io.quorate.api.proto.health.HealthGrpc;
import io.quorate.api.proto.lock.LockRequest;
import io.quorate.api.proto.lock.UnlockRequest;
import io.quorate.engine.service.policy.AuditTargets;
import io.quorate.engine.state.model.ZeroCopyBytes;

import org.jspecify.annotations.Nullable;

import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.stream.Stream;

/**
 * Classifies requests and extracts the keys and other objects that they refer to. Fields are listed
 * explicitly per request type, so a new field cannot leak a value or a password into the audit log.
 */
final class RequestInspector {
    /** Methods that never modify state. All others count as writes. */
    private static final Set<String> READ_ONLY_METHODS =
            Set.of(
                    KVGrpc.getRangeMethod().getFullMethodName(),
                    KVGrpc.getRangeStreamMethod().getFullMethodName(),
                    WatchGrpc.getWatchMethod().getFullMethodName(),
                    LeaseGrpc.getLeaseKeepAliveMethod().getFullMethodName(),
                    LeaseGrpc.getLeaseTimeToLiveMethod().getFullMethodName(),
                    LeaseGrpc.getLeaseLeasesMethod().getFullMethodName(),
                    ClusterGrpc.getMemberListMethod().getFullMethodName(),
                    MaintenanceGrpc.getStatusMethod().getFullMethodName(),
                    MaintenanceGrpc.getHashMethod().getFullMethodName(),
                    MaintenanceGrpc.getHashKVMethod().getFullMethodName(),
                    MaintenanceGrpc.getSnapshotMethod().getFullMethodName(),
                    AuthGrpc.getAuthStatusMethod().getFullMethodName(),
                    AuthGrpc.getUserGetMethod().getFullMethodName(),
                    AuthGrpc.getUserListMethod().getFullMethodName(),
                    AuthGrpc.getRoleGetMethod().getFullMethodName(),
                    AuthGrpc.getRoleListMethod().getFullMethodName(),
                    ElectionGrpc.getLeaderMethod().getFullMethodName(),
                    ElectionGrpc.getObserveMethod().getFullMethodName(),
                    HealthGrpc.getCheckMethod().getFullMethodName(),
                    HealthGrpc.getListMethod().getFullMethodName(),
                    HealthGrpc.getWatchMethod().getFullMethodName());

    private RequestInspector() {}

    /**
     * Returns whether a call modifies state, or would if it succeeded.
     *
     * @param method the full gRPC method name
     * @param request null if the call ended before the request arrived
     */
    static boolean isWrite(String method, @Nullable Object request) {
        return switch (request) {
            case TxnRequest txn -> flattenOps(txn).anyMatch(op -> !op.hasRequestRange());
            case AlarmRequest alarm -> alarm.getAction() != AlarmRequest.AlarmAction.GET;
            case null, default -> !READ_ONLY_METHODS.contains(method);
        };
    }

    /** Returns the operations of both branches, including those of nested transactions. */
    private static Stream<RequestOp> flattenOps(TxnRequest txn) {
        return Stream.of(txn.getSuccessList(), txn.getFailureList())
                .flatMap(List::stream)
                .flatMap(op -> op.hasRequestTxn() ? flattenOps(op.getRequestTxn()) : Stream.of(op));
    }

    /**
     * Returns whether a request reads or writes a key range that matches a predicate.
     *
     * @param predicate receives the key and the range end, which is empty for a single key
     */
    static boolean anyKeyMatches(Object request, BiPredicate<ByteString, ByteString> predicate) {
        return switch (request) {
            case RangeRequest range -> predicate.test(range.getKey(), range.getRangeEnd());
            case PutRequest put -> predicate.test(put.getKey(), ByteString.EMPTY);
            case DeleteRangeRequest delete -> predicate.test(delete.getKey(), delete.getRangeEnd());
            case TxnRequest txn ->
                    flattenOps(txn).anyMatch(op -> anyKeyMatches(unwrapRequest(op), predicate));
            default -> false;
        };
    }

    private static Object unwrapRequest(RequestOp requestOp) {
        return switch (requestOp.getRequestCase()) {
            case REQUEST_RANGE -> requestOp.getRequestRange();
            case REQUEST_PUT -> requestOp.getRequestPut();
            case REQUEST_DELETE_RANGE -> requestOp.getRequestDeleteRange();
            case REQUEST_TXN -> requestOp.getRequestTxn();
            case REQUEST_NOT_SET -> "";
        };
    }

    /**
     * Returns the audit targets of a request.
     *
     * @param request null if the call ended before the request arrived
     */
    static AuditTargets targets(@Nullable Object request) {
        return targets(request, new AuditTargets());
    }

    private static AuditTargets targets(@Nullable Object request, AuditTargets targets) {
        return switch (request) {
            case RangeRequest range -> addKeyRange(targets, range.getKey(), range.getRangeEnd());
            case PutRequest put -> addKey(targets, put.getKey());
            case DeleteRangeRequest delete ->
                    addKeyRange(targets, delete.getKey(), delete.getRangeEnd());
            case TxnRequest txn -> {
                // Writes come first, because the number of targets is limited.
                flattenOps(txn)
                        .sorted(Comparator.comparing(RequestOp::hasRequestRange))
                        .forEach(op -> targets(unwrapRequest(op), targets));
                yield targets;
            }

            case WatchCreateRequest create ->
                    addKeyRange(targets, create.getKey(), create.getRangeEnd());
            case LockRequest lock -> addKey(targets, lock.getName());
            case UnlockRequest unlock -> addKey(targets, unlock.getKey());
            case CampaignRequest campaign -> addKey(targets, campaign.getName());
            case ProclaimRequest proclaim -> addKey(targets, proclaim.getLeader().getKey());
            case ResignRequest resign -> addKey(targets, resign.getLeader().getKey());
            case LeaderRequest leader -> addKey(targets, leader.getName());
            case LeaseGrantRequest grant -> addLease(targets, grant.getID());
            case LeaseRevokeRequest revoke -> addLease(targets, revoke.getID());
            case LeaseKeepAliveRequest keepAlive -> addLease(targets, keepAlive.getID());
            case LeaseTimeToLiveRequest ttl -> addLease(targets, ttl.getID());
            case MemberRemoveRequest remove -> addMember(targets, remove.getID());
            case MemberUpdateRequest update -> addMember(targets, update.getID());
            case MemberPromoteRequest promote -> addMember(targets, promote.getID());
            case MoveLeaderRequest move -> addMember(targets, move.getTargetID());
            case AlarmRequest alarm -> targets.add("alarm", alarm.getAlarm().name());
            case null, default -> addAuthTargets(request, targets);
        };
    }

    private static AuditTargets addAuthTargets(@Nullable Object request, AuditTargets targets) {
        return switch (request) {
            case AuthenticateRequest login -> targets.add("user", login.getName());
            case AuthUserAddRequest add -> targets.add("user", add.getName());
            case AuthUserGetRequest get -> targets.add("user", get.getName());
            case AuthUserDeleteRequest delete -> targets.add("user", delete.getName());
            case AuthUserChangePasswordRequest change -> targets.add("user", change.getName());
            case AuthUserGrantRoleRequest grant ->
                    targets.add("user", grant.getUser()).add("role", grant.getRole());
            case AuthUserRevokeRoleRequest revoke ->
                    targets.add("user", revoke.getName()).add("role", revoke.getRole());
            case AuthRoleAddRequest add -> targets.add("role", add.getName());
            case AuthRoleGetRequest get -> targets.add("role", get.getRole());
            case AuthRoleDeleteRequest delete -> targets.add("role", delete.getRole());
            case AuthRoleGrantPermissionRequest grant ->
                    addKeyRange(
                            targets.add("role", grant.getName()),
                            grant.getPerm().getKey(),
                            grant.getPerm().getRangeEnd());
            case AuthRoleRevokePermissionRequest revoke ->
                    addKeyRange(
                            targets.add("role", revoke.getRole()),
                            revoke.getKey(),
                            revoke.getRangeEnd());
            case null, default -> targets;
        };
    }

    private static AuditTargets addKey(AuditTargets targets, ByteString key) {
        return targets.addKey(ZeroCopyBytes.of(key));
    }

    private static AuditTargets addKeyRange(AuditTargets targets, ByteString key, ByteString end) {
        return targets.addKeyRange(ZeroCopyBytes.of(key), ZeroCopyBytes.of(end));
    }

    private static AuditTargets addLease(AuditTargets targets, long id) {
        return targets.add("lease", Long.toHexString(id));
    }

    private static AuditTargets addMember(AuditTargets targets, long id) {
        return targets.add("member", Long.toHexString(id));
    }
}
