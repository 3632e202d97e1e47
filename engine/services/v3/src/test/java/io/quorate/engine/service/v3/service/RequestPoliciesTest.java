package io.quorate.engine.service.v3.service;

import static io.quorate.engine.settings.SecuritySettings.BCRYPT_COST;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.api.proto.AuthEnableRequest;
import io.quorate.api.proto.AuthGrpc;
import io.quorate.api.proto.AuthRoleAddRequest;
import io.quorate.api.proto.AuthRoleGrantPermissionRequest;
import io.quorate.api.proto.AuthUserAddRequest;
import io.quorate.api.proto.AuthUserGrantRoleRequest;
import io.quorate.api.proto.AuthenticateRequest;
import io.quorate.api.proto.Compare;
import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.LeaseGrantRequest;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.LeaseKeepAliveRequest;
import io.quorate.api.proto.LeaseKeepAliveResponse;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.auth.Permission;
import io.quorate.api.proto.lock.LockGrpc;
import io.quorate.api.proto.lock.LockRequest;
import io.quorate.engine.auth.Passwords;
import io.quorate.engine.service.policy.AuditTrail;
import io.quorate.engine.service.policy.RequestLimit;
import io.quorate.engine.service.policy.RequestLimiter;
import io.quorate.engine.service.policy.RequestPolicies;
import io.quorate.engine.service.v3.V3Server;
import io.quorate.engine.service.v3.WatchClient;
import io.quorate.engine.settings.Configuration;
import io.quorate.spi.audit.AuditListener;
import io.quorate.spi.audit.AuditRecord;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** Tests audit logging and rate limiting of gRPC calls. */
@Timeout(120)
class RequestPoliciesTest {
    private static final String SECRET = "secret";

    private final BlockingQueue<AuditRecord> records = new LinkedBlockingQueue<>();
    @AutoClose private V3Server server;

    private final class RecordingListener implements AuditListener {
        @Override
        public void record(List<AuditRecord> batch, long dropped) {
            records.addAll(batch);
        }

        @Override
        public void close() {}
    }

    private void startServer(boolean auditAll, String... limits) {
        MetricRegistry metrics = new MetricRegistry();
        server =
                new V3Server(
                        Configuration.DEFAULT.with(BCRYPT_COST, Passwords.MIN_COST),
                        new RequestPolicies(
                                Optional.of(
                                        new AuditTrail(
                                                auditAll,
                                                Map.of("test", new RecordingListener()),
                                                1 << 20,
                                                metrics)),
                                Optional.of(
                                        new RequestLimiter(
                                                List.of(limits).stream()
                                                        .map(RequestLimit::parse)
                                                        .toList(),
                                                metrics))));
    }

    /** Returns the next audit record as JSON, without its time, address and revision. */
    private String nextRecordJson() throws InterruptedException {
        AuditRecord record = records.poll(30, TimeUnit.SECONDS);
        String line = record.toJson();
        assertFalse(line.contains(SECRET), line);
        assertFalse(record.remote().isEmpty(), line);
        return line.replaceAll("\"(time|remote)\":\"[^\"]*\",|\"revision\":\\d+,", "")
                .replaceAll("\"lease\":\"[0-9a-f]+\"", "\"lease\":\"ID\"");
    }

    private static ByteString bytes(String text) {
        return ByteString.copyFromUtf8(text);
    }

    private static PutRequest put(String key) {
        return PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes(SECRET)).build();
    }

    private static RangeRequest get(String key) {
        return RangeRequest.newBuilder().setKey(bytes(key)).build();
    }

    private static io.grpc.ClientInterceptor tokenInterceptor(String token) {
        Metadata metadata = new Metadata();
        metadata.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
        return MetadataUtils.newAttachHeadersInterceptor(metadata);
    }

    @Test
    void writesAreAuditedWithKeysAndReadsAreNot() throws Exception {
        startServer(false);
        server.kv.put(put("a"));
        server.kv.range(get("a"));
        server.kv.txn(
                TxnRequest.newBuilder()
                        .addSuccess(RequestOp.newBuilder().setRequestRange(get("a")))
                        .build());
        server.kv.txn(
                TxnRequest.newBuilder()
                        .addCompare(Compare.newBuilder().setKey(bytes("c")).setValue(bytes(SECRET)))
                        .addSuccess(RequestOp.newBuilder().setRequestPut(put("x")))
                        .addFailure(RequestOp.newBuilder().setRequestRange(get("y")))
                        .build());
        server.kv.deleteRange(
                DeleteRangeRequest.newBuilder().setKey(bytes("a")).setRangeEnd(bytes("b")).build());
        LeaseGrpc.newBlockingStub(server.channel)
                .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(60).build());
        assertThrows(StatusRuntimeException.class, () -> server.kv.put(put("")));
        AuditRecord firstRecord = records.peek();
        assertEquals(
                "{\"method\":\"/etcdserverpb.KV/Put\",\"targets\":[{\"key\":\"a\"}],\"code\":\"OK\"}",
                nextRecordJson());
        assertEquals(2, firstRecord.revision());
        assertEquals(
                "{\"method\":\"/etcdserverpb.KV/Txn\",\"targets\":[{\"key\":\"x\"},{\"key\":\"y\"}],\"code\":\"OK\"}",
                nextRecordJson());
        assertEquals(
                "{\"method\":\"/etcdserverpb.KV/DeleteRange\",\"targets\":[{\"key\":\"a\",\"range_end\":\"b\"}],\"code\":\"OK\"}",
                nextRecordJson());
        assertEquals(
                "{\"method\":\"/etcdserverpb.Lease/LeaseGrant\",\"targets\":[{\"lease\":\"ID\"}],\"code\":\"OK\"}",
                nextRecordJson());
        assertEquals(
                "{\"method\":\"/etcdserverpb.KV/Put\",\"targets\":[{\"key\":\"\"}],\"code\":\"INVALID_ARGUMENT\",\"error\":\"etcdserver:"
                        + " key is not provided\"}",
                nextRecordJson());
    }

    /**
     * Enables auth. The user "u" can read and write the key "a"; all passwords are {@link #SECRET}.
     */
    private void enableAuth() {
        AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(server.channel);
        for (String user : List.of("root", "u")) {
            auth.userAdd(AuthUserAddRequest.newBuilder().setName(user).setPassword(SECRET).build());
        }
        auth.roleAdd(AuthRoleAddRequest.newBuilder().setName("r").build());
        auth.roleGrantPermission(
                AuthRoleGrantPermissionRequest.newBuilder()
                        .setName("r")
                        .setPerm(
                                Permission.newBuilder()
                                        .setPermType(Permission.Type.READWRITE)
                                        .setKey(bytes("a")))
                        .build());
        auth.userGrantRole(AuthUserGrantRoleRequest.newBuilder().setUser("u").setRole("r").build());
        auth.userGrantRole(
                AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
        auth.authEnable(AuthEnableRequest.getDefaultInstance());
    }

    private String login(String user) {
        return AuthGrpc.newBlockingStub(server.channel)
                .authenticate(
                        AuthenticateRequest.newBuilder().setName(user).setPassword(SECRET).build())
                .getToken();
    }

    @Test
    void auditRecordsIncludeUserAndDeniedRequests() throws Exception {
        startServer(false);
        enableAuth();
        assertEquals(
                "{\"method\":\"/etcdserverpb.Auth/UserAdd\",\"targets\":[{\"user\":\"root\"}],\"code\":\"OK\"}",
                nextRecordJson());
        for (int i = 0; i < 3; i++) nextRecordJson();
        assertEquals(
                "{\"method\":\"/etcdserverpb.Auth/UserGrantRole\",\"targets\":[{\"user\":\"u\"},{\"role\":\"r\"}],\"code\":\"OK\"}",
                nextRecordJson());
        for (int i = 0; i < 2; i++) nextRecordJson();
        KVGrpc.KVBlockingStub kv = server.kv.withInterceptors(tokenInterceptor(login("u")));
        kv.put(put("a"));
        assertThrows(StatusRuntimeException.class, () -> kv.range(get("b")));
        assertThrows(StatusRuntimeException.class, () -> server.kv.range(get("b")));
        assertThrows(
                StatusRuntimeException.class,
                () -> server.kv.withInterceptors(tokenInterceptor(SECRET)).put(put("a")));
        assertThrows(StatusRuntimeException.class, () -> login("nobody"));
        assertEquals(
                """
                {"method":"/etcdserverpb.Auth/Authenticate","targets":[{"user":"u"}],"code":"OK"}
                {"user":"u","method":"/etcdserverpb.KV/Put","targets":[{"key":"a"}],"code":"OK"}
                {"user":"u","method":"/etcdserverpb.KV/Range","targets":[{"key":"b"}],"code":"PERMISSION_DENIED","error":"etcdserver: permission denied"}
                {"method":"/etcdserverpb.KV/Range","targets":[{"key":"b"}],"code":"INVALID_ARGUMENT","error":"etcdserver: user name is empty"}
                {"method":"/etcdserverpb.KV/Put","targets":[{"key":"a"}],"code":"UNAUTHENTICATED","error":"etcdserver: invalid auth token"}
                {"method":"/etcdserverpb.Auth/Authenticate","targets":[{"user":"nobody"}],"code":"INVALID_ARGUMENT","error":"etcdserver: authentication failed, invalid user ID or password"}
                """
                        .strip(),
                String.join(
                        "\n",
                        nextRecordJson(),
                        nextRecordJson(),
                        nextRecordJson(),
                        nextRecordJson(),
                        nextRecordJson(),
                        nextRecordJson()));
    }

    /** The rejection must be audited while the stream is still open. */
    @Test
    void rejectedWatchIsAudited() throws Exception {
        startServer(false);
        enableAuth();
        for (int i = 0; i < 7; i++) nextRecordJson();
        try (WatchClient watch = new WatchClient(server.channel)) {
            watch.createWatch("b");
            assertEquals(
                    "{\"method\":\"/etcdserverpb.Watch/Watch\",\"targets\":[{\"key\":\"b\"}],\"code\":\"INVALID_ARGUMENT\",\"error\":\"etcdserver:"
                            + " user name is empty\"}",
                    nextRecordJson());
        }
    }

    @Test
    void readsAreAuditedInAuditAllMode() throws Exception {
        startServer(true);
        server.kv.range(get("a"));
        assertEquals(
                "{\"method\":\"/etcdserverpb.KV/Range\",\"targets\":[{\"key\":\"a\"}],\"code\":\"OK\"}",
                nextRecordJson());
    }

    /**
     * The first request consumes more than 100 seconds' worth of the byte rate limit. The next
     * request would have to wait longer than the maximum delay, so it is rejected.
     */
    @Test
    void onlyRequestsOverTheirLimitAreRejected() throws Exception {
        startServer(false, "prefix:/jobs/ bytes=10", "user:u bytes=10");
        server.kv.put(put("/jobs/" + "1".repeat(1000)));
        StatusRuntimeException rejection =
                assertThrows(StatusRuntimeException.class, () -> server.kv.put(put("/jobs/2")));
        assertEquals(Status.Code.RESOURCE_EXHAUSTED, rejection.getStatus().getCode());
        assertEquals("etcdserver: too many requests", rejection.getStatus().getDescription());
        server.kv.put(put("/web/1"));
        nextRecordJson();
        assertEquals(
                "{\"method\":\"/etcdserverpb.KV/Put\",\"targets\":[{\"key\":\"/jobs/2\"}],\"code\":\"RESOURCE_EXHAUSTED\",\"error\":\"etcdserver:"
                        + " too many requests\"}",
                nextRecordJson());
        nextRecordJson();
        enableAuth();
        KVGrpc.KVBlockingStub kv = server.kv.withInterceptors(tokenInterceptor(login("u")));
        kv.put(put("a").toBuilder().setValue(bytes("v".repeat(1000))).build());
        assertThrows(StatusRuntimeException.class, () -> kv.put(put("a")));
        server.kv.withInterceptors(tokenInterceptor(login("root"))).put(put("a"));
    }

    @Test
    void leasesAndLocksBypassGlobalLimit() throws Exception {
        startServer(false, "all bytes=10");
        server.kv.put(put("a".repeat(1000)));
        long lease =
                LeaseGrpc.newBlockingStub(server.channel)
                        .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(60).build())
                        .getID();
        assertThrows(StatusRuntimeException.class, () -> server.kv.put(put("a")));
        LockGrpc.newBlockingStub(server.channel)
                .lock(LockRequest.newBuilder().setName(bytes("l")).setLease(lease).build());
        CompletableFuture<LeaseKeepAliveResponse> renewalResponse = new CompletableFuture<>();
        StreamObserver<LeaseKeepAliveRequest> requestStream =
                LeaseGrpc.newStub(server.channel)
                        .leaseKeepAlive(
                                new StreamObserver<>() {
                                    @Override
                                    public void onNext(LeaseKeepAliveResponse response) {
                                        renewalResponse.complete(response);
                                    }

                                    @Override
                                    public void onError(Throwable failure) {
                                        renewalResponse.completeExceptionally(failure);
                                    }

                                    @Override
                                    public void onCompleted() {}
                                });
        requestStream.onNext(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
        assertEquals(60, renewalResponse.get(30, TimeUnit.SECONDS).getTTL());
        requestStream.onCompleted();
    }

    @Test
    void malformedUnaryCallReleasesConcurrencySlot() throws Exception {
        startServer(false, "all concurrency=1");
        var streamingPutMethod =
                KVGrpc.getPutMethod().toBuilder().setType(MethodType.BIDI_STREAMING).build();
        for (int requestCount : new int[] {0, 2}) {
            CompletableFuture<Status> closeStatus = new CompletableFuture<>();
            var call = server.channel.newCall(streamingPutMethod, CallOptions.DEFAULT);
            call.start(
                    new ClientCall.Listener<>() {
                        @Override
                        public void onClose(Status status, Metadata trailers) {
                            closeStatus.complete(status);
                        }
                    },
                    new Metadata());
            for (int i = 0; i < requestCount; i++) call.sendMessage(put("a"));
            call.halfClose();

            assertFalse(closeStatus.get(30, TimeUnit.SECONDS).isOk());
            server.kv.put(put("a"));
        }
    }

    @Test
    void auditRecordOfLargeTxnListsWritesBeforeReads() throws Exception {
        startServer(false);
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (int i = 0; i < 40; i++) txn.addSuccessBuilder().setRequestRange(get("read"));
        txn.addSuccessBuilder().setRequestPut(put("written"));

        server.kv.txn(txn.build());

        assertEquals("written", records.take().targets().getFirst().name());
    }

    /**
     * Each watch needs its own audit record, because clients multiplex all their watches on one
     * stream.
     */
    @Test
    void eachWatchIsAuditedInAuditAllMode() throws Exception {
        startServer(true);
        try (WatchClient watch = new WatchClient(server.channel)) {
            watch.createWatch("a");
            watch.createWatch("b");

            assertEquals("a", records.take().targets().getFirst().name());
            assertEquals("b", records.take().targets().getFirst().name());
        }
    }
}
