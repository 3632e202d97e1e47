package io.quorate.engine.service.v3.service;

import static io.quorate.engine.service.v3.TestRequests.assertRejected;
import static io.quorate.engine.service.v3.TestRequests.bytes;
import static io.quorate.engine.service.v3.TestRequests.get;
import static io.quorate.engine.service.v3.TestRequests.op;
import static io.quorate.engine.service.v3.TestRequests.put;
import static io.quorate.engine.service.v3.TestRequests.txnOf;
import static io.quorate.engine.settings.SecuritySettings.BCRYPT_COST;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.Message;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.AbstractStub;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.quorate.api.proto.AlarmRequest;
import io.quorate.api.proto.AlarmType;
import io.quorate.api.proto.AuthDisableRequest;
import io.quorate.api.proto.AuthEnableRequest;
import io.quorate.api.proto.AuthGrpc;
import io.quorate.api.proto.AuthRoleAddRequest;
import io.quorate.api.proto.AuthRoleDeleteRequest;
import io.quorate.api.proto.AuthRoleGetRequest;
import io.quorate.api.proto.AuthRoleGrantPermissionRequest;
import io.quorate.api.proto.AuthRoleListRequest;
import io.quorate.api.proto.AuthRoleRevokePermissionRequest;
import io.quorate.api.proto.AuthStatusRequest;
import io.quorate.api.proto.AuthUserAddRequest;
import io.quorate.api.proto.AuthUserChangePasswordRequest;
import io.quorate.api.proto.AuthUserDeleteRequest;
import io.quorate.api.proto.AuthUserGetRequest;
import io.quorate.api.proto.AuthUserGrantRoleRequest;
import io.quorate.api.proto.AuthUserListRequest;
import io.quorate.api.proto.AuthUserRevokeRoleRequest;
import io.quorate.api.proto.AuthenticateRequest;
import io.quorate.api.proto.AuthenticateResponse;
import io.quorate.api.proto.ClusterGrpc;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.LeaseGrantRequest;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.LeaseKeepAliveRequest;
import io.quorate.api.proto.LeaseKeepAliveResponse;
import io.quorate.api.proto.LeaseLeasesRequest;
import io.quorate.api.proto.LeaseRevokeRequest;
import io.quorate.api.proto.LeaseTimeToLiveRequest;
import io.quorate.api.proto.MaintenanceGrpc;
import io.quorate.api.proto.MemberAddRequest;
import io.quorate.api.proto.MemberListRequest;
import io.quorate.api.proto.MemberUpdateRequest;
import io.quorate.api.proto.RangeStreamResponse;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.api.proto.StatusRequest;
import io.quorate.api.proto.WatchResponse;
import io.quorate.api.proto.auth.Permission;
import io.quorate.api.proto.auth.UserAddOptions;
import io.quorate.api.proto.election.ElectionGrpc;
import io.quorate.api.proto.election.LeaderRequest;
import io.quorate.api.proto.lock.LockGrpc;
import io.quorate.api.proto.lock.LockRequest;
import io.quorate.engine.auth.Passwords;
import io.quorate.engine.service.v3.TestRequests;
import io.quorate.engine.service.v3.V3Server;
import io.quorate.engine.service.v3.WatchClient;
import io.quorate.engine.settings.Configuration;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** Tests authentication and authorization through the gRPC API. */
class AuthServiceTest {
    private static final String USER_EMPTY = "etcdserver: user name is empty";
    private static final String PERMISSION_DENIED = "etcdserver: permission denied";
    private static final String INVALID_TOKEN = "etcdserver: invalid auth token";
    private static final String OLD_AUTH_REVISION = "etcdserver: revision of auth store is old";

    @AutoClose
    private final V3Server server =
            new V3Server(Configuration.DEFAULT.with(BCRYPT_COST, Passwords.MIN_COST));

    private final AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(server.channel);
    private final LeaseGrpc.LeaseBlockingStub leases = LeaseGrpc.newBlockingStub(server.channel);

    private static <S extends AbstractStub<S>> S withToken(String token, S stub) {
        return stub.withInterceptors(
                MetadataUtils.newAttachHeadersInterceptor(tokenMetadata(token)));
    }

    private static Metadata tokenMetadata(String token) {
        Metadata metadata = new Metadata();
        metadata.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
        return metadata;
    }

    private AuthenticateResponse login(String user, String password) {
        return auth.authenticate(
                AuthenticateRequest.newBuilder().setName(user).setPassword(password).build());
    }

    private static AuthUserAddRequest userAddRequest(String name, String password) {
        return AuthUserAddRequest.newBuilder().setName(name).setPassword(password).build();
    }

    private static AuthRoleGrantPermissionRequest grantPermissionRequest(
            Permission.Type type, String key) {
        return AuthRoleGrantPermissionRequest.newBuilder()
                .setName("r")
                .setPerm(Permission.newBuilder().setPermType(type).setKey(bytes(key)))
                .build();
    }

    /**
     * Enables auth with the users root (password "r") and u (password "p"). User u can read and
     * write the key "a".
     */
    private void enableAuth() {
        auth.userAdd(userAddRequest("root", "r"));
        auth.userGrantRole(
                AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
        auth.userAdd(userAddRequest("u", "p"));
        auth.roleAdd(AuthRoleAddRequest.newBuilder().setName("r").build());
        auth.roleGrantPermission(grantPermissionRequest(Permission.Type.READWRITE, "a"));
        auth.userGrantRole(AuthUserGrantRoleRequest.newBuilder().setUser("u").setRole("r").build());
        auth.authEnable(AuthEnableRequest.getDefaultInstance());
    }

    private String rootToken() {
        return login("root", "r").getToken();
    }

    private String userToken() {
        return login("u", "p").getToken();
    }

    @Test
    void sizeLimitAndAlarmsPrecedeTheRefusalOfAnAnonymousWrite() {
        server.maintenance.alarm(
                AlarmRequest.newBuilder()
                        .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                        .setMemberID(1)
                        .setAlarm(AlarmType.NOSPACE)
                        .build());
        enableAuth();
        long before = server.log.lastIndex();

        assertRejected(
                Status.Code.INVALID_ARGUMENT,
                "etcdserver: request is too large",
                () -> server.kv.put(put("a", "v".repeat(server.node.kv().maxRequestBytes()))));
        assertRejected(
                Status.Code.RESOURCE_EXHAUSTED,
                "etcdserver: mvcc: database space exceeded",
                () -> server.kv.put(put("a", "v")));
        assertRejected(
                Status.Code.INVALID_ARGUMENT,
                USER_EMPTY,
                () -> server.kv.deleteRange(TestRequests.delete("a")));
        assertEquals(before, server.log.lastIndex());
    }

    @Test
    void anonymousTransactionWithoutKeysSucceedsWithoutALogEntry() {
        var request = txnOf(op(txnOf(op(txnOf()))), op(txnOf()));
        var applied = server.kv.txn(request);
        enableAuth();
        long before = server.log.lastIndex();

        assertEquals(applied, server.kv.txn(request));
        assertRejected(
                Status.Code.INVALID_ARGUMENT,
                USER_EMPTY,
                () -> server.kv.txn(request.toBuilder().addFailure(op(put("a", "v"))).build()));
        assertEquals(before, server.log.lastIndex());
    }

    // ---- tokens

    @Test
    @Tag("AU-04")
    @Tag("AU-06")
    @Tag("SE-112")
    void authenticateReturnsTokenOnlyForCorrectPassword() {
        assertRejected(
                Status.Code.FAILED_PRECONDITION,
                "etcdserver: authentication is not enabled",
                () -> login("u", "p"));
        enableAuth();
        AuthenticateResponse response = login("u", "p");
        assertEquals(server.node.cluster().memberId(), response.getHeader().getMemberId());
        assertEquals(1, response.getHeader().getRevision());
        assertTrue(response.getToken().matches("[a-zA-Z]{16}\\.\\d+"), response.getToken());
        assertNotEquals(response.getToken(), userToken());

        String authFailedMessage = "etcdserver: authentication failed, invalid user ID or password";
        assertRejected(Status.Code.INVALID_ARGUMENT, authFailedMessage, () -> login("u", "q"));
        assertRejected(Status.Code.INVALID_ARGUMENT, authFailedMessage, () -> login("u", ""));
        assertRejected(Status.Code.INVALID_ARGUMENT, authFailedMessage, () -> login("x", "p"));

        var rootClient = withToken(rootToken(), auth);
        rootClient.userAdd(
                AuthUserAddRequest.newBuilder()
                        .setName("n")
                        .setOptions(UserAddOptions.newBuilder().setNoPassword(true))
                        .build());
        assertRejected(
                Status.Code.UNKNOWN,
                "auth: authentication failed, password was given for no password user",
                () -> login("n", ""));
        // An empty password is valid, and a client-supplied hash does not replace it.
        rootClient.userAdd(
                AuthUserAddRequest.newBuilder().setName("e").setHashedPassword("abcd").build());
        login("e", "");
        assertRejected(
                Status.Code.UNKNOWN,
                "bcrypt: password length exceeds 72 bytes",
                () -> rootClient.userAdd(userAddRequest("long", "x".repeat(73))));
        rootClient.userAdd(userAddRequest("long", "x".repeat(72)));
        login("long", "x".repeat(72));
    }

    @Test
    @Tag("AU-19")
    void onlyPasswordHashesReachTheLog() {
        enableAuth();
        var root = withToken(rootToken(), auth);
        root.userAdd(userAddRequest("v", "first-secret"));
        login("v", "first-secret");
        root.userChangePassword(
                AuthUserChangePasswordRequest.newBuilder()
                        .setName("v")
                        .setPassword("second-secret")
                        .build());
        login("v", "second-secret");

        String entries =
                server
                        .log
                        .read(
                                server.log.baseIndex() + 1,
                                server.log.lastIndex() + 1,
                                Long.MAX_VALUE)
                        .stream()
                        .map(entry -> new String(entry.data(), StandardCharsets.ISO_8859_1))
                        .collect(Collectors.joining());
        byte[] hash = server.node.state().auth().passwordHash("v");
        assertTrue(new String(hash, StandardCharsets.US_ASCII).startsWith("$2a$04$"));
        assertTrue(entries.contains(Base64.getEncoder().encodeToString(hash)));
        assertFalse(entries.contains("secret"));
    }

    @Test
    @Tag("AU-20")
    void everyResponseHasHeader() {
        ResponseHeader header = server.kv.put(put("a", "1")).getHeader();
        List<Message> responses =
                List.of(
                        auth.userAdd(userAddRequest("root", "r")),
                        auth.userAdd(userAddRequest("u", "p")),
                        auth.userChangePassword(
                                AuthUserChangePasswordRequest.newBuilder().setName("u").build()),
                        auth.userGet(AuthUserGetRequest.newBuilder().setName("u").build()),
                        auth.userList(AuthUserListRequest.getDefaultInstance()),
                        auth.roleAdd(AuthRoleAddRequest.newBuilder().setName("r").build()),
                        auth.roleGrantPermission(grantPermissionRequest(Permission.Type.READ, "a")),
                        auth.roleGet(AuthRoleGetRequest.newBuilder().setRole("r").build()),
                        auth.roleList(AuthRoleListRequest.getDefaultInstance()),
                        auth.roleRevokePermission(
                                AuthRoleRevokePermissionRequest.newBuilder()
                                        .setRole("r")
                                        .setKey(bytes("a"))
                                        .build()),
                        auth.userGrantRole(
                                AuthUserGrantRoleRequest.newBuilder()
                                        .setUser("u")
                                        .setRole("r")
                                        .build()),
                        auth.userRevokeRole(
                                AuthUserRevokeRoleRequest.newBuilder()
                                        .setName("u")
                                        .setRole("r")
                                        .build()),
                        auth.roleDelete(AuthRoleDeleteRequest.newBuilder().setRole("r").build()),
                        auth.userDelete(AuthUserDeleteRequest.newBuilder().setName("u").build()),
                        auth.userGrantRole(
                                AuthUserGrantRoleRequest.newBuilder()
                                        .setUser("root")
                                        .setRole("root")
                                        .build()),
                        auth.authEnable(AuthEnableRequest.getDefaultInstance()),
                        auth.authStatus(AuthStatusRequest.getDefaultInstance()),
                        login("root", "r"),
                        withToken(rootToken(), auth)
                                .authDisable(AuthDisableRequest.getDefaultInstance()));
        for (Message response : responses) {
            var type = response.getDescriptorForType();
            assertEquals(header, response.getField(type.findFieldByName("header")), type.getName());
        }
        assertEquals(
                AuthGrpc.getServiceDescriptor().getMethods().size(),
                responses.stream().map(Message::getClass).distinct().count());
    }

    @Test
    @Tag("GS-10")
    @Tag("SE-94")
    @Tag("SE-100")
    @Tag("ER-41")
    void tokenAuthenticatesItsUser() {
        enableAuth();
        String token = userToken();
        withToken(token, server.kv).put(put("a", "1"));
        withToken("bEARER " + token, server.kv).put(put("a", "1"));
        withToken("Bearer " + token, server.kv).put(put("a", "2"));
        Metadata gatewayMetadata = new Metadata();
        gatewayMetadata.put(
                Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER),
                "Bearer " + token);
        var headerInterceptor = MetadataUtils.newAttachHeadersInterceptor(gatewayMetadata);
        assertEquals(
                "2",
                server.kv
                        .withInterceptors(headerInterceptor)
                        .range(get("a"))
                        .getKvs(0)
                        .getValue()
                        .toStringUtf8());

        // The token header takes precedence over the authorization header.
        assertRejected(
                Status.Code.UNAUTHENTICATED,
                INVALID_TOKEN,
                () ->
                        withToken("invalid", server.kv)
                                .withInterceptors(headerInterceptor)
                                .range(get("a")));

        assertRejected(
                Status.Code.INVALID_ARGUMENT, USER_EMPTY, () -> server.kv.put(put("a", "3")));
        assertRejected(Status.Code.INVALID_ARGUMENT, USER_EMPTY, () -> server.kv.range(get("a")));
        for (String invalidToken : new String[] {"", "invalid", "abc.1", "a.b.1", "abc.-1"}) {
            var stub = withToken(invalidToken, server.kv).withDeadlineAfter(30, TimeUnit.SECONDS);
            assertRejected(Status.Code.UNAUTHENTICATED, INVALID_TOKEN, () -> stub.range(get("a")));
        }
    }

    @Test
    @Tag("SE-110")
    @Tag("AU-10")
    void tokensAreInvalidatedByPasswordChangeUserDeletionAndAuthDisable() {
        enableAuth();
        String token = userToken();
        String rootToken = rootToken();
        withToken(rootToken, auth).userAdd(userAddRequest("v", "p"));
        // A simple token stays valid when the auth revision changes.
        withToken(token, server.kv).put(put("a", "1"));

        withToken(rootToken, auth)
                .userChangePassword(
                        AuthUserChangePasswordRequest.newBuilder()
                                .setName("u")
                                .setPassword("new")
                                .build());
        assertRejected(
                Status.Code.UNAUTHENTICATED,
                INVALID_TOKEN,
                () -> withToken(token, server.kv).put(put("a", "1")));
        String newToken = login("u", "new").getToken();
        withToken(rootToken, auth)
                .userDelete(AuthUserDeleteRequest.newBuilder().setName("u").build());
        assertRejected(
                Status.Code.UNAUTHENTICATED,
                INVALID_TOKEN,
                () -> withToken(newToken, server.kv).put(put("a", "1")));

        withToken(rootToken, auth).authDisable(AuthDisableRequest.getDefaultInstance());
        withToken("invalid", server.kv).put(put("z", "auth disabled"));
        withToken("invalid", auth).authEnable(AuthEnableRequest.getDefaultInstance());
        assertRejected(
                Status.Code.UNAUTHENTICATED,
                INVALID_TOKEN,
                () ->
                        withToken(rootToken, auth)
                                .userList(AuthUserListRequest.getDefaultInstance()));
    }

    @Test
    @Tag("AU-03")
    @Tag("ME-35")
    void authStatusNeedsNoCredentials() {
        assertFalse(auth.authStatus(AuthStatusRequest.getDefaultInstance()).getEnabled());
        assertTrue(server.metricsText().contains("\netcd_debugging_auth_revision 1\n"));
        enableAuth();
        var status = auth.authStatus(AuthStatusRequest.getDefaultInstance());
        assertTrue(status.getEnabled());
        assertEquals(7, status.getAuthRevision());
        assertTrue(server.metricsText().contains("\netcd_debugging_auth_revision 7\n"));
    }

    @Test
    @Tag("AU-07")
    @Tag("AU-14")
    void userCanReadOwnUserAndRole() {
        enableAuth();
        var userClient = withToken(userToken(), auth);
        assertEquals(
                List.of("r"),
                userClient
                        .userGet(AuthUserGetRequest.newBuilder().setName("u").build())
                        .getRolesList());
        Permission permission =
                userClient.roleGet(AuthRoleGetRequest.newBuilder().setRole("r").build()).getPerm(0);
        assertEquals(Permission.Type.READWRITE, permission.getPermType());
        assertEquals(bytes("a"), permission.getKey());
    }

    // ---- all methods

    /** Methods that need no token. */
    private static final Set<String> UNAUTHENTICATED_METHODS =
            Set.of(
                    "etcdserverpb.Auth/Authenticate",
                    "etcdserverpb.Auth/AuthStatus",
                    "grpc.health.v1.Health/Check",
                    "grpc.health.v1.Health/Watch",
                    "grpc.health.v1.Health/List");

    /**
     * Methods that reject an empty request before checking credentials. UserGet compares the
     * requested name with the caller's, so an anonymous caller may request the empty name, which is
     * not found.
     */
    private static final Set<String> VALIDATED_BEFORE_AUTH =
            Set.of(
                    "etcdserverpb.Auth/UserGet",
                    "etcdserverpb.Cluster/MemberAdd",
                    "etcdserverpb.Cluster/MemberUpdate",
                    "etcdserverpb.KV/Put",
                    "etcdserverpb.KV/Range",
                    "etcdserverpb.KV/RangeStream",
                    "etcdserverpb.KV/DeleteRange",
                    "v3electionpb.Election/Proclaim",
                    "v3electionpb.Election/Resign",
                    "v3lockpb.Lock/Unlock");

    /** Streaming methods that report errors within the stream. They are tested separately. */
    private static final Set<String> STREAMING_METHODS =
            Set.of("etcdserverpb.Watch/Watch", "etcdserverpb.Lease/LeaseKeepAlive");

    /** An empty transaction accesses no keys and therefore needs no permission. */
    private static final Set<String> NO_OP_METHODS = Set.of("etcdserverpb.KV/Txn");

    @Test
    @Tag("CL-13")
    @Tag("MA-09")
    @Tag("T18")
    @Tag("SE-94")
    void protectedMethodsRejectAnonymousCaller() {
        enableAuth();
        var statusByMethod = new TreeMap<String, Status>();
        for (ServerServiceDefinition service : server.services) {
            for (ServerMethodDefinition<?, ?> method : service.getMethods()) {
                MethodDescriptor<?, ?> descriptor = method.getMethodDescriptor();
                String name = descriptor.getFullMethodName();
                if (UNAUTHENTICATED_METHODS.contains(name)
                        || STREAMING_METHODS.contains(name)
                        || NO_OP_METHODS.contains(name)) {
                    continue;
                }
                statusByMethod.put(name, callWithEmptyRequest(server.channel, descriptor));
            }
        }
        assertEquals(44, statusByMethod.size(), statusByMethod.keySet().toString());
        statusByMethod.forEach((name, status) -> {
            assertFalse(status.isOk(), name);
            if (!VALIDATED_BEFORE_AUTH.contains(name)) {
                assertEquals(USER_EMPTY, status.getDescription(), name);
            }
        });
    }

    @Test
    @Tag("SE-92")
    @Tag("KV-44")
    @Tag("CL-13")
    @Tag("AU-08")
    void administrativeMethodsRejectUserWithoutRootRole() {
        enableAuth();
        Channel channel =
                ClientInterceptors.intercept(
                        server.channel,
                        MetadataUtils.newAttachHeadersInterceptor(tokenMetadata(userToken())));
        List<MethodDescriptor<?, ?>> methods = new ArrayList<>();
        methods.addAll(AuthGrpc.getServiceDescriptor().getMethods());
        methods.addAll(MaintenanceGrpc.getServiceDescriptor().getMethods());
        methods.add(KVGrpc.getCompactMethod());
        methods.add(ClusterGrpc.getMemberRemoveMethod());
        methods.add(ClusterGrpc.getMemberPromoteMethod());
        // An empty Alarm request only lists the alarms.
        Set<String> open = Set.of("Authenticate", "AuthStatus", "Status", "Alarm");
        methods.removeIf(method -> open.contains(method.getBareMethodName()));
        for (MethodDescriptor<?, ?> method : methods) {
            assertEquals(
                    PERMISSION_DENIED,
                    callWithEmptyRequest(channel, method).getDescription(),
                    method.getFullMethodName());
        }

        // These validate the request first.
        var cluster = ClusterGrpc.newBlockingStub(channel);
        String url = "http://127.0.0.1:1";
        assertRejected(
                Status.Code.PERMISSION_DENIED,
                PERMISSION_DENIED,
                () -> cluster.memberAdd(MemberAddRequest.newBuilder().addPeerURLs(url).build()));
        assertRejected(
                Status.Code.PERMISSION_DENIED,
                PERMISSION_DENIED,
                () ->
                        cluster.memberUpdate(
                                MemberUpdateRequest.newBuilder().addPeerURLs(url).build()));
    }

    private static <ReqT, RespT> Status callWithEmptyRequest(
            Channel channel, MethodDescriptor<ReqT, RespT> method) {
        ReqT emptyRequest = method.parseRequest(InputStream.nullInputStream());
        try {
            ClientCalls.blockingServerStreamingCall(
                            channel, method, CallOptions.DEFAULT, emptyRequest)
                    .forEachRemaining(response -> {});
            return Status.OK;
        } catch (StatusRuntimeException rejection) {
            return rejection.getStatus();
        }
    }

    @Test
    @Tag("SE-93")
    void anyUserCanReadStatusAlarmsAndMembers() {
        enableAuth();
        String token = userToken();
        withToken(token, server.maintenance).status(StatusRequest.getDefaultInstance());
        withToken(token, server.maintenance).alarm(AlarmRequest.getDefaultInstance());
        withToken(token, server.cluster).memberList(MemberListRequest.getDefaultInstance());
        assertRejected(
                Status.Code.PERMISSION_DENIED,
                PERMISSION_DENIED,
                () ->
                        withToken(token, server.maintenance)
                                .alarm(
                                        AlarmRequest.newBuilder()
                                                .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
                                                .build()));
    }

    // ---- reads

    @Test
    @Tag("SE-95")
    void readsRequireReadPermission() {
        enableAuth();
        var kv = withToken(userToken(), server.kv);
        kv.range(get("a"));
        assertRejected(Status.Code.PERMISSION_DENIED, PERMISSION_DENIED, () -> kv.range(get("b")));
        assertRejected(
                Status.Code.PERMISSION_DENIED,
                PERMISSION_DENIED,
                () -> kv.range(get("b").toBuilder().setSerializable(true).build()));
        assertRejected(
                Status.Code.PERMISSION_DENIED,
                PERMISSION_DENIED,
                () -> kv.txn(TestRequests.txnOf(TestRequests.op(get("b")))));
        kv.txn(TestRequests.txnOf(TestRequests.op(get("a"))));
        Iterator<RangeStreamResponse> permittedStream = kv.rangeStream(get("a"));
        assertTrue(permittedStream.hasNext());
        permittedStream.forEachRemaining(chunk -> {});
        Iterator<RangeStreamResponse> forbiddenStream = kv.rangeStream(get("b"));
        assertRejected(Status.Code.PERMISSION_DENIED, PERMISSION_DENIED, forbiddenStream::hasNext);
    }

    // ---- streams

    @Test
    @Tag("WA-28")
    @Tag("WA-29")
    @Tag("WA-30")
    @Tag("SE-111")
    @Tag("SE-113")
    @Tag("T18")
    void unauthorizedWatchIsRejectedWithinStream() throws Exception {
        enableAuth();
        String token = userToken();
        String rootToken = rootToken();
        assertWatchRejected(
                new Metadata(), "a", "rpc error: code = InvalidArgument desc = " + USER_EMPTY);
        assertWatchRejected(
                tokenMetadata("bad.1"),
                "a",
                "rpc error: code = Unauthenticated desc = " + INVALID_TOKEN);
        assertWatchRejected(
                tokenMetadata(token),
                "b",
                "rpc error: code = PermissionDenied desc = " + PERMISSION_DENIED);
        assertWatchRejected(
                tokenMetadata(token),
                "",
                "rpc error: code = PermissionDenied desc = " + PERMISSION_DENIED);

        try (WatchClient watch = new WatchClient(server.channel, tokenMetadata(token), 100)) {
            watch.createWatch(WatchClient.rangeRequest("a", "\0"));
            assertTrue(
                    watch.next().getCanceled(),
                    "a watch on all keys from \"a\" onward must be rejected");
            watch.createWatch("a");
            WatchResponse created = watch.next();
            assertTrue(created.getCreated() && !created.getCanceled());
            withToken(rootToken, server.kv).put(put("b", "not readable"));
            withToken(rootToken, server.kv).put(put("a", "1"));
            assertEquals(
                    List.of(bytes("a")),
                    watch.next().getEventsList().stream()
                            .map(event -> event.getKv().getKey())
                            .toList());
        }
    }

    private void assertWatchRejected(Metadata metadata, String key, String reason)
            throws Exception {
        try (WatchClient watch = new WatchClient(server.channel, metadata, 100)) {
            watch.createWatch(key);
            WatchResponse response = watch.next();
            assertTrue(response.getCreated() && response.getCanceled());
            assertEquals(-1, response.getWatchId());
            assertEquals(reason, response.getCancelReason());
        }
    }

    @Test
    @Tag("LE-14")
    @Tag("SE-111")
    @Tag("SE-93")
    @Tag("T18")
    void leaseOperationsRequirePermissionOnAttachedKeys() {
        enableAuth();
        String token = userToken();
        String rootToken = rootToken();
        var userClient = withToken(token, leases);
        assertRejected(
                Status.Code.INVALID_ARGUMENT,
                USER_EMPTY,
                () -> leases.leaseGrant(LeaseGrantRequest.newBuilder().setTTL(60).build()));
        userClient.leaseGrant(LeaseGrantRequest.newBuilder().setTTL(60).setID(7).build());
        withToken(token, server.kv).put(put("a", "1").toBuilder().setLease(7).build());
        var keysRequest = LeaseTimeToLiveRequest.newBuilder().setID(7).setKeys(true).build();
        assertEquals(bytes("a"), userClient.leaseTimeToLive(keysRequest).getKeys(0));
        assertEquals(60, renewLease(token).join().getTTL());
        assertEquals(
                1,
                userClient.leaseLeases(LeaseLeasesRequest.getDefaultInstance()).getLeasesCount());

        withToken(rootToken, server.kv).put(put("b", "1").toBuilder().setLease(7).build());
        assertRejected(
                Status.Code.PERMISSION_DENIED,
                PERMISSION_DENIED,
                () -> userClient.leaseTimeToLive(keysRequest));
        userClient.leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder().setID(7).build());
        assertRejected(
                Status.Code.PERMISSION_DENIED,
                PERMISSION_DENIED,
                () -> userClient.leaseLeases(LeaseLeasesRequest.getDefaultInstance()));
        assertRejected(
                Status.Code.PERMISSION_DENIED,
                PERMISSION_DENIED,
                () -> userClient.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(7).build()));
        CompletableFuture<LeaseKeepAliveResponse> renewal = renewLease(token);
        assertEquals(
                PERMISSION_DENIED,
                renewal.handle((response, thrown) ->
                                ((StatusRuntimeException) thrown).getStatus().getDescription())
                        .join());
        assertEquals(60, renewLease(rootToken).join().getTTL());
        withToken(rootToken, leases).leaseRevoke(LeaseRevokeRequest.newBuilder().setID(7).build());
    }

    private CompletableFuture<LeaseKeepAliveResponse> renewLease(String token) {
        CompletableFuture<LeaseKeepAliveResponse> firstResponse = new CompletableFuture<>();
        StreamObserver<LeaseKeepAliveRequest> requests =
                withToken(token, LeaseGrpc.newStub(server.channel))
                        .leaseKeepAlive(
                                new StreamObserver<>() {
                                    @Override
                                    public void onNext(LeaseKeepAliveResponse response) {
                                        firstResponse.complete(response);
                                    }

                                    @Override
                                    public void onError(Throwable thrown) {
                                        firstResponse.completeExceptionally(thrown);
                                    }

                                    @Override
                                    public void onCompleted() {}
                                });
        requests.onNext(LeaseKeepAliveRequest.newBuilder().setID(7).build());
        // Like etcd's clients, keep the request stream open instead of half-closing it.
        return firstResponse.orTimeout(30, TimeUnit.SECONDS);
    }

    @Test
    @Tag("GS-20")
    void lockRequiresPermissionOnItsPrefix() {
        enableAuth();
        var locks = withToken(userToken(), LockGrpc.newBlockingStub(server.channel));
        assertRejected(
                Status.Code.UNKNOWN,
                PERMISSION_DENIED,
                () -> locks.lock(LockRequest.newBuilder().setName(bytes("n")).build()));
        withToken(rootToken(), auth)
                .roleGrantPermission(
                        AuthRoleGrantPermissionRequest.newBuilder()
                                .setName("r")
                                .setPerm(
                                        Permission.newBuilder()
                                                .setPermType(Permission.Type.READWRITE)
                                                .setKey(bytes("n/"))
                                                .setRangeEnd(bytes("n0")))
                                .build());
        locks.lock(LockRequest.newBuilder().setName(bytes("n")).build());
    }

    /** etcd ends the stream without an error instead. */
    @Test
    @Tag("GS-20")
    @Tag("EL-04")
    void observeWithoutReadPermissionFails() {
        enableAuth();
        var elections = withToken(userToken(), ElectionGrpc.newBlockingStub(server.channel));
        LeaderRequest request = LeaderRequest.newBuilder().setName(bytes("n")).build();
        assertRejected(
                Status.Code.UNKNOWN, PERMISSION_DENIED, () -> elections.observe(request).hasNext());
    }
}
