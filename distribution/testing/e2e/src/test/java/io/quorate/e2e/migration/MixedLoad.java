package io.quorate.e2e.migration;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;

import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.proto.AlarmMember;
import io.quorate.api.proto.AlarmRequest;
import io.quorate.api.proto.AlarmType;
import io.quorate.api.proto.AuthDisableRequest;
import io.quorate.api.proto.AuthEnableRequest;
import io.quorate.api.proto.AuthGrpc;
import io.quorate.api.proto.AuthRoleAddRequest;
import io.quorate.api.proto.AuthRoleGetRequest;
import io.quorate.api.proto.AuthRoleGrantPermissionRequest;
import io.quorate.api.proto.AuthRoleRevokePermissionRequest;
import io.quorate.api.proto.AuthUserAddRequest;
import io.quorate.api.proto.AuthUserDeleteRequest;
import io.quorate.api.proto.AuthUserGrantRoleRequest;
import io.quorate.api.proto.AuthUserListRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.auth.Permission;
import io.quorate.e2e.framework.ApiOperation;
import io.quorate.e2e.framework.CanonicalResponse;
import io.quorate.e2e.framework.OperationGenerator;
import io.quorate.testing.Wait;

import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Sends random requests of every kind that reaches the Raft log to one member, as root and as a
 * user whose permissions keep changing. Many are rejected, and all members must reject the same
 * ones. Not thread-safe.
 */
final class MixedLoad implements AutoCloseable {
    static final String ROOT = "root";

    /** The name, role and password of the non-root user. */
    static final String USER = "app";

    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(3);
    private static final Set<Status.Code> OUTCOME_UNKNOWN =
            Set.of(Status.Code.UNAVAILABLE, Status.Code.DEADLINE_EXCEEDED);

    final Client rootClient;
    private final Client userClient;
    private final Random random;
    private final OperationGenerator generator;
    private long succeededCount;
    private long rejectedCount;

    MixedLoad(String endpoint, long seed) {
        ClientConfig config =
                ClientConfig.builder()
                        .endpoints(endpoint)
                        .connectTimeout(REQUEST_TIMEOUT)
                        .callTimeout(REQUEST_TIMEOUT)
                        .build();
        rootClient = Client.connect(config.toBuilder().credentials(ROOT, ROOT).build());
        userClient = Client.connect(config.toBuilder().credentials(USER, USER).build());
        random = new Random(seed);
        generator = new OperationGenerator(random.nextLong(), true);
    }

    /** Creates both users and enables auth. */
    static void enableAuth(Client client) {
        for (String name : List.of(ROOT, USER)) {
            ensureApplied(
                    client,
                    AuthGrpc.getUserAddMethod(),
                    AuthUserAddRequest.newBuilder().setName(name).setPassword(name).build());
            ensureApplied(
                    client,
                    AuthGrpc.getRoleAddMethod(),
                    AuthRoleAddRequest.newBuilder().setName(name).build());
            ensureApplied(
                    client,
                    AuthGrpc.getUserGrantRoleMethod(),
                    AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(name).build());
        }
        ensureApplied(
                client, AuthGrpc.getAuthEnableMethod(), AuthEnableRequest.getDefaultInstance());
    }

    void disableAuth() {
        callAsRoot(AuthGrpc.getAuthDisableMethod(), AuthDisableRequest.getDefaultInstance());
    }

    /** Retries until there is a response. A rejection means that an earlier attempt was applied. */
    private static <ReqT> void ensureApplied(
            Client client, MethodDescriptor<ReqT, ?> method, ReqT request) {
        Wait.until(
                () -> {
                    try {
                        client.call(method, request);
                        return true;
                    } catch (StatusRuntimeException e) {
                        return !OUTCOME_UNKNOWN.contains(e.getStatus().getCode());
                    }
                },
                method::getFullMethodName);
    }

    long succeededCount() {
        return succeededCount;
    }

    long rejectedCount() {
        return rejectedCount;
    }

    /** Sends one request, and returns false if its outcome is unknown. */
    boolean sendRandomRequest() {
        try {
            if (random.nextInt(12) == 0) sendAdminRequest();
            else sendRandomWrite(random.nextInt(4) == 0 ? userClient : rootClient);
            succeededCount++;
        } catch (StatusRuntimeException e) {
            if (OUTCOME_UNKNOWN.contains(e.getStatus().getCode())) return false;
            rejectedCount++;
        }
        return true;
    }

    private void sendRandomWrite(Client client) {
        ApiOperation next =
                Stream.generate(generator::next)
                        .filter(operation -> !operation.isReadOnly())
                        .filter(operation -> !(MixedCluster.OLD_PATCH && isNested(operation)))
                        .findFirst()
                        .orElseThrow();
        // Runs transactions as root and clears the revision of their Range operations, because
        // etcd before 3.7 requires every Range in a transaction to succeed.
        Message response =
                switch (next) {
                    case ApiOperation.Put(var put) -> client.kv().put(put);
                    case ApiOperation.Delete(var delete) -> client.kv().delete(delete);
                    case ApiOperation.Txn(var txn) ->
                            rootClient.kv().txn(withoutReadRevisions(txn));
                    case ApiOperation.Compact(var compaction) ->
                            rootClient.kv().compact(Math.max(1, compaction.getRevision()), false);
                    case ApiOperation.Grant(var grant) ->
                            client.leases()
                                    .grant(
                                            random.nextBoolean() ? 1 : grant.getTTL(),
                                            grant.getID());
                    case ApiOperation.Revoke(var revoke) -> client.leases().revoke(revoke.getID());
                    default -> throw new AssertionError("unexpected read operation: " + next);
                };
        var header =
                (ResponseHeader)
                        response.getField(
                                response.getDescriptorForType().findFieldByName("header"));
        generator.observe(
                next, new CanonicalResponse("OK", "header { revision: " + header.getRevision()));
    }

    private static boolean isNested(ApiOperation operation) {
        return operation instanceof ApiOperation.Txn(var txn)
                && Stream.concat(txn.getSuccessList().stream(), txn.getFailureList().stream())
                        .anyMatch(RequestOp::hasRequestTxn);
    }

    private static TxnRequest withoutReadRevisions(TxnRequest txn) {
        TxnRequest.Builder builder = txn.toBuilder();
        Stream.concat(
                        builder.getSuccessBuilderList().stream(),
                        builder.getFailureBuilderList().stream())
                .filter(RequestOp.Builder::hasRequestRange)
                .forEach(op -> op.getRequestRangeBuilder().clearRevision());
        return builder.build();
    }

    private void sendAdminRequest() {
        ByteString key = ByteString.copyFromUtf8(random.nextBoolean() ? "\0" : "a");
        ByteString end = ByteString.copyFromUtf8(random.nextBoolean() ? "\0" : "b");
        String guest = "guest" + random.nextInt(3);
        switch (random.nextInt(8)) {
            case 0, 1 -> grantPermission(key, end);
            case 2 ->
                    callAsRoot(
                            AuthGrpc.getRoleRevokePermissionMethod(),
                            AuthRoleRevokePermissionRequest.newBuilder()
                                    .setRole(USER)
                                    .setKey(key)
                                    .setRangeEnd(end)
                                    .build());
            case 3 ->
                    callAsRoot(
                            AuthGrpc.getUserAddMethod(),
                            AuthUserAddRequest.newBuilder()
                                    .setName(guest)
                                    .setPassword(guest)
                                    .build());
            case 4 ->
                    callAsRoot(
                            AuthGrpc.getUserDeleteMethod(),
                            AuthUserDeleteRequest.newBuilder().setName(guest).build());
            case 5 -> alarm(AlarmRequest.AlarmAction.GET);
            default ->
                    alarm(
                            random.nextInt(12) == 0
                                    ? AlarmRequest.AlarmAction.ACTIVATE
                                    : AlarmRequest.AlarmAction.DEACTIVATE);
        }
    }

    /**
     * Keeps the role small; docs/operations/migrate-from-etcd.md describes the problem with a role
     * of 13 permissions.
     */
    private void grantPermission(ByteString key, ByteString end) {
        if (permissions().size() > 4) return;
        var permission =
                Permission.newBuilder()
                        .setKey(key)
                        .setRangeEnd(end)
                        .setPermTypeValue(random.nextInt(3));
        callAsRoot(
                AuthGrpc.getRoleGrantPermissionMethod(),
                AuthRoleGrantPermissionRequest.newBuilder()
                        .setName(USER)
                        .setPerm(permission)
                        .build());
    }

    List<Permission> permissions() {
        return callAsRoot(
                        AuthGrpc.getRoleGetMethod(),
                        AuthRoleGetRequest.newBuilder().setRole(USER).build())
                .getPermList();
    }

    List<String> users() {
        return callAsRoot(AuthGrpc.getUserListMethod(), AuthUserListRequest.getDefaultInstance())
                .getUsersList();
    }

    List<AlarmMember> alarm(AlarmRequest.AlarmAction action) {
        return rootClient
                .maintenance()
                .alarm(
                        AlarmRequest.newBuilder()
                                .setAction(action)
                                .setMemberID(1)
                                .setAlarm(AlarmType.NOSPACE)
                                .build())
                .getAlarmsList();
    }

    private <ReqT, RespT> RespT callAsRoot(MethodDescriptor<ReqT, RespT> method, ReqT request) {
        return rootClient.call(method, request);
    }

    @Override
    public void close() {
        rootClient.close();
        userClient.close();
    }
}
