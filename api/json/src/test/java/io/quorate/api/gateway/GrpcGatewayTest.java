package io.quorate.api.gateway;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.grpc.Attributes;
import io.grpc.BindableService;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.quorate.api.common.memory.MemoryPool;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.HttpRequestListener;
import io.quorate.api.proto.AuthGrpc;
import io.quorate.api.proto.ClusterGrpc;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.LeaseKeepAliveRequest;
import io.quorate.api.proto.LeaseKeepAliveResponse;
import io.quorate.api.proto.MaintenanceGrpc;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.PutResponse;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RangeResponse;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.api.proto.SnapshotRequest;
import io.quorate.api.proto.SnapshotResponse;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.TxnResponse;
import io.quorate.api.proto.WatchGrpc;
import io.quorate.api.proto.election.ElectionGrpc;
import io.quorate.api.proto.lock.LockGrpc;
import io.quorate.api.proto.lock.LockRequest;
import io.quorate.api.proto.lock.LockResponse;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;

final class GrpcGatewayTest {
    private static final int MAX_REQUEST_BYTES = 1000;

    /**
     * A KV service whose Put returns a fixed revision, and whose Range returns the length of the
     * caller's token as its count.
     */
    private static final class FakeKvService extends KVGrpc.KVImplBase {
        static final Context.Key<String> TOKEN = Context.key("token");

        @Override
        public void put(PutRequest request, StreamObserver<PutResponse> response) {
            if (request.getKey().isEmpty()) {
                response.onError(
                        Status.INVALID_ARGUMENT
                                .withDescription("etcdserver: key is not provided")
                                .asException());
                return;
            }
            response.onNext(
                    PutResponse.newBuilder()
                            .setHeader(ResponseHeader.newBuilder().setRevision(7))
                            .build());
            response.onCompleted();
        }

        @Override
        public void range(RangeRequest request, StreamObserver<RangeResponse> response) {
            String token = String.valueOf(TOKEN.get());
            if (token.equals("bad")) {
                throw Status.UNAUTHENTICATED.withDescription("bad token").asRuntimeException();
            }
            if (token.equals("null")) {
                throw new IllegalStateException("internal detail");
            }
            response.onNext(RangeResponse.newBuilder().setCount(token.length()).build());
            response.onCompleted();
        }
    }

    private static HttpRequest newRequest(String method, String target, String... headers) {
        return new HttpRequest(method, target, List.of(headers), Attributes.EMPTY);
    }

    private static GrpcGateway newGateway(BindableService... services) {
        List<ServerServiceDefinition> definitions = new ArrayList<>();
        for (BindableService service : services) definitions.add(service.bindService());
        return new GrpcGateway(
                definitions, MAX_REQUEST_BYTES, MemoryPool.unlimited("requests"), request -> false);
    }

    private static void sendBody(HttpRequestListener call, String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        call.onBody(bytes, 0, bytes.length);
    }

    /** Sends a complete request and returns the status and body of the response. */
    private static String execute(GrpcGateway gateway, HttpRequest request, String body)
            throws InterruptedException {
        RecordingResponseWriter response = new RecordingResponseWriter();
        HttpRequestListener call = gateway.open(request, response);
        sendBody(call, body);
        call.onRequestEnd();
        return response.awaitResponse();
    }

    private static String execute(GrpcGateway gateway, String path, String body)
            throws InterruptedException {
        return execute(gateway, newRequest("POST", path), body);
    }

    @Test
    @Tag("GW-22")
    @Tag("KV-31")
    void everyMethodExceptRangeStreamHasRoute() {
        Set<String> methods = new TreeSet<>();
        for (var service :
                List.of(
                        KVGrpc.getServiceDescriptor(),
                        WatchGrpc.getServiceDescriptor(),
                        LeaseGrpc.getServiceDescriptor(),
                        ClusterGrpc.getServiceDescriptor(),
                        MaintenanceGrpc.getServiceDescriptor(),
                        AuthGrpc.getServiceDescriptor(),
                        LockGrpc.getServiceDescriptor(),
                        ElectionGrpc.getServiceDescriptor())) {
            for (MethodDescriptor<?, ?> method : service.getMethods()) {
                methods.add(method.getFullMethodName());
            }
        }
        Set<String> routedMethods = new TreeSet<>();
        for (var method : GatewayRoutes.METHODS_BY_PATH.values()) {
            routedMethods.add(method.getFullMethodName());
        }
        routedMethods.add(KVGrpc.getRangeStreamMethod().getFullMethodName());
        assertEquals(methods, routedMethods);
    }

    /** The responses of these methods differ between servers, so they cannot be compared. */
    @ParameterizedTest
    @Tag("GW-19")
    @CsvSource({"status, Status", "hash, Hash", "snapshot, Snapshot"})
    void maintenancePathSelectsMethod(String path, String method) {
        assertEquals(
                "etcdserverpb.Maintenance/" + method,
                GrpcGateway.methodNamesByPath().get("/v3/maintenance/" + path));
    }

    @ParameterizedTest
    @Tag("GW-02")
    @Tag("GW-03")
    @Tag("GW-06")
    @Tag("GW-09")
    @Tag("GW-22")
    @CsvSource(
            quoteCharacter = '`',
            delimiter = '|',
            value = {
                "POST|/v3/kv/put|{\"key\":\"YQ==\"}|200 {\"header\":{\"revision\":\"7\"}}",
                "POST|/v3beta/kv/put|{\"key\":\"YQ==\"} rest|200 {\"header\":{\"revision\":\"7\"}}",
                "POST|/v3/kv/put?key=YQ==|``|400 {\"code\":3,\"message\":\"etcdserver: key is not"
                        + " provided\"}",
                "POST|/v3/kv/put|{bad|400 {\"code\":3,\"message\":\"invalid character 'b' looking"
                        + " for beginning of object key string\"}",
                "POST|/v3/kv/put|{\"key\":5}|400 {\"code\":3,\"message\":\"proto: (line 1:8):"
                        + " invalid value for bytes field key: 5\"}",
                "GET|/v3/kv/put|``|501 {\"code\":12,\"message\":\"Method Not Allowed\"}",
                "POST|/v3/kv/put/|{}|404 {\"code\":5,\"message\":\"Not Found\"}",
                "POST|/v3/kv/rangestream|{}|404 {\"code\":5,\"message\":\"Not Found\"}",
                "GET|/v3/|``|404 {\"code\":5,\"message\":\"Not Found\"}",
                "GET|/v3|``|`307 <a href=\"/v3/\">Temporary Redirect</a>.\n\n`",
                "POST|/v3/kv//put|{}|`307 `",
            })
    void responsesMatchEtcdGateway(String method, String path, String body, String expected)
            throws InterruptedException {
        assertEquals(
                expected, execute(newGateway(new FakeKvService()), newRequest(method, path), body));
    }

    @Test
    @Tag("GW-10")
    void mapsEachGrpcCodeToHttpStatus() {
        List<Integer> statuses =
                List.of(
                        200, 499, 500, 400, 504, 404, 409, 403, 429, 400, 409, 400, 501, 500, 503,
                        500, 401);
        for (int code = 0; code < statuses.size(); code++) {
            Status.Code grpcCode = Status.fromCodeValue(code).getCode();
            assertEquals(statuses.get(code), GatewayResponses.httpStatus(grpcCode), grpcCode::name);
        }
    }

    @Test
    void otherPathsAreNotHandled() {
        for (String path : List.of("/", "/health", "/v3alpha/kv/put", "/v2/keys", "/v3x")) {
            assertFalse(newGateway().canHandle(newRequest("POST", path)), path);
        }
    }

    @Test
    @Tag("GW-11")
    @Tag("GW-12")
    void forwardsAuthTokenToService() throws InterruptedException {
        var interceptor =
                new ServerInterceptor() {
                    @Override
                    public <ReqT, RespT> ServerCall.Listener<ReqT> interceptCall(
                            ServerCall<ReqT, RespT> call,
                            Metadata headers,
                            ServerCallHandler<ReqT, RespT> next) {
                        String token = headers.get(key("token"));
                        if (token == null) {
                            token = headers.get(key("authorization"));
                        }
                        return Contexts.interceptCall(
                                Context.current().withValue(FakeKvService.TOKEN, token),
                                call,
                                headers,
                                next);
                    }

                    private static Metadata.Key<String> key(String name) {
                        return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
                    }
                };
        var services = List.of(ServerInterceptors.intercept(new FakeKvService(), interceptor));
        GrpcGateway gateway =
                new GrpcGateway(
                        services,
                        MAX_REQUEST_BYTES,
                        MemoryPool.unlimited("requests"),
                        request -> false);
        assertEquals(
                "200 {\"count\":\"4\"}",
                execute(
                        gateway,
                        newRequest("POST", "/v3/kv/range", "authorization", "four"),
                        "{}"));
        assertEquals(
                "200 {\"count\":\"3\"}",
                execute(
                        gateway,
                        newRequest("POST", "/v3/kv/range", "grpc-metadata-token", "abc"),
                        ""));
        RecordingResponseWriter rejectedResponse = new RecordingResponseWriter();
        gateway.open(newRequest("POST", "/v3/kv/range", "authorization", "bad"), rejectedResponse)
                .onRequestEnd();
        assertEquals(
                "401 {\"code\":16,\"message\":\"bad token\"}", rejectedResponse.awaitResponse());
        assertTrue(
                rejectedResponse.headers().contains("WWW-Authenticate: bad token\r\n"),
                rejectedResponse.headers());
        // The message of an unexpected exception must not reach the client.
        assertEquals(
                "500 {\"code\":2,\"message\":\"Application error processing RPC\"}",
                execute(gateway, "/v3/kv/range", "{}"));
    }

    @Test
    @Tag("GW-14")
    void rejectsClientCertificateWithCommonName() throws InterruptedException {
        GrpcGateway gateway =
                new GrpcGateway(
                        List.of(),
                        MAX_REQUEST_BYTES,
                        MemoryPool.unlimited("requests"),
                        request -> true);
        String response = execute(gateway, "/v3/kv/put", "{}");
        assertTrue(response.startsWith("400 CommonName of client"), response);
    }

    @Test
    @Tag("GS-04")
    void rejectsOversizedRequest() throws InterruptedException {
        String value = "A".repeat(1600);
        assertEquals(
                "429 {\"code\":8,\"message\":\"grpc: received message larger than max (1203 vs."
                        + " 1000)\"}",
                execute(
                        newGateway(new FakeKvService()),
                        "/v3/kv/put",
                        "{\"key\":\"" + value + "\"}"));
        assertEquals(
                "429 {\"code\":8,\"message\":\"grpc: received message larger than max (1600010 vs."
                        + " 1000)\"}",
                execute(
                        newGateway(new FakeKvService()),
                        "/v3/kv/put",
                        "{\"key\":\"" + value.repeat(1000) + "\"}"));
    }

    /** Echoes the lease ID of each request, but rejects the ID 13. */
    private static final class FakeLeaseService extends LeaseGrpc.LeaseImplBase {
        @Override
        public StreamObserver<LeaseKeepAliveRequest> leaseKeepAlive(
                StreamObserver<LeaseKeepAliveResponse> responses) {
            return new StreamObserver<>() {
                @Override
                public void onNext(LeaseKeepAliveRequest request) {
                    if (request.getID() == 13) {
                        responses.onError(
                                Status.PERMISSION_DENIED.withDescription("no").asException());
                        return;
                    }
                    responses.onNext(
                            LeaseKeepAliveResponse.newBuilder().setID(request.getID()).build());
                }

                @Override
                public void onError(Throwable cause) {}

                @Override
                public void onCompleted() {
                    responses.onCompleted();
                }
            };
        }
    }

    @Test
    @Tag("GW-07")
    void streamingCallIsFullDuplex() throws InterruptedException {
        RecordingResponseWriter response = new RecordingResponseWriter();
        HttpRequestListener call =
                newGateway(new FakeLeaseService())
                        .open(newRequest("POST", "/v3/lease/keepalive"), response);
        sendBody(call, "{\"ID\":1}{\"I");
        assertEquals("{\"result\":{\"ID\":\"1\"}}\n", response.nextChunk());
        sendBody(call, "D\":2}\n");
        assertEquals("{\"result\":{\"ID\":\"2\"}}\n", response.nextChunk());
        call.onRequestEnd();
        assertEquals("200 ", response.awaitResponse());
        assertTrue(
                response.headers().contains("Content-Type: application/json\r\n"),
                response.headers());
    }

    @Test
    @Tag("GW-07")
    void failedStreamEndsWithErrorLine() throws InterruptedException {
        String errorLine = "{\"error\":{\"code\":7,\"message\":\"no\"}}\n";
        GrpcGateway gateway = newGateway(new FakeLeaseService());
        assertEquals("403 " + errorLine, execute(gateway, "/v3/lease/keepalive", "{\"ID\":13}"));
        assertEquals(
                "200 {\"result\":{\"ID\":\"1\"}}\n" + errorLine,
                execute(gateway, "/v3/lease/keepalive", "{\"ID\":1}{\"ID\":13}"));
        assertEquals(
                "400 {\"error\":{\"code\":3,\"message\":\"Failed to decode request: unexpected"
                        + " EOF\"}}\n",
                execute(gateway, "/v3/lease/keepalive", "{\"ID\":"));
    }

    @Test
    void slowClientAppliesBackpressure() throws InterruptedException {
        List<Runnable> onReadyHandlers = new ArrayList<>();
        CountDownLatch notReady = new CountDownLatch(1);
        var maintenanceService =
                new MaintenanceGrpc.MaintenanceImplBase() {
                    @Override
                    public void snapshot(
                            SnapshotRequest request, StreamObserver<SnapshotResponse> responses) {
                        var observer = (ServerCallStreamObserver<SnapshotResponse>) responses;
                        Runnable sendIfReady =
                                () -> {
                                    if (!observer.isReady()) {
                                        notReady.countDown();
                                        return;
                                    }
                                    ByteString blob = ByteString.copyFromUtf8("page");
                                    observer.onNext(
                                            SnapshotResponse.newBuilder().setBlob(blob).build());
                                    observer.onCompleted();
                                };
                        observer.setOnReadyHandler(sendIfReady);
                        onReadyHandlers.add(sendIfReady);
                    }
                };
        RecordingResponseWriter response = new RecordingResponseWriter();
        response.setReady(false);
        HttpRequestListener call =
                newGateway(maintenanceService)
                        .open(newRequest("POST", "/v3/maintenance/snapshot"), response);
        call.onRequestEnd();
        notReady.await();
        response.setReady(true);
        call.onWritable();
        assertEquals("200 {\"result\":{\"blob\":\"cGFnZQ==\"}}\n", response.awaitResponse());
    }

    @Test
    void disconnectCancelsCall() throws InterruptedException {
        CountDownLatch lockRequested = new CountDownLatch(1);
        CountDownLatch contextCancelled = new CountDownLatch(1);
        var lockService =
                new LockGrpc.LockImplBase() {
                    @Override
                    public void lock(LockRequest request, StreamObserver<LockResponse> response) {
                        Context.current()
                                .addListener(cause -> contextCancelled.countDown(), Runnable::run);
                        lockRequested.countDown();
                    }
                };
        HttpRequestListener call =
                newGateway(lockService)
                        .open(newRequest("POST", "/v3/lock/lock"), new RecordingResponseWriter());
        call.onRequestEnd();
        lockRequested.await();
        call.onCancel();
        contextCancelled.await();
    }

    /** Only a reader that is not running the service can detect a disconnect. */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    range | {"range_end": "AA==", "sort_target": "VALUE"}                                | false
                    range | {"range_end": "AA==", "min_mod_revision": 1}                                 | false
                    txn   | {"compare": [{"range_end": "AA=="}]}                                         | false
                    txn   | {"failure": [{"request_txn": {"success": [{"request_range": {"range_end": "AA=="}}]}}]} | false
                    range | {"range_end": "AA=="}                                                        | true
                    range | {"sort_target": "VALUE"}                                                     | true
                    txn   | {"compare": [{}], "success": [{"request_put": {}}, {"request_range": {}}]}   | true
                    """)
    void scanDoesNotRunOnTheReaderThread(String method, String body, boolean runsOnReader)
            throws InterruptedException {
        var serviceThread = new AtomicReference<Thread>();
        var kvService =
                new KVGrpc.KVImplBase() {
                    @Override
                    public void range(
                            RangeRequest request, StreamObserver<RangeResponse> response) {
                        serviceThread.set(Thread.currentThread());
                        response.onNext(RangeResponse.getDefaultInstance());
                        response.onCompleted();
                    }

                    @Override
                    public void txn(TxnRequest request, StreamObserver<TxnResponse> response) {
                        serviceThread.set(Thread.currentThread());
                        response.onNext(TxnResponse.getDefaultInstance());
                        response.onCompleted();
                    }
                };
        assertEquals("200 {}", execute(newGateway(kvService), "/v3/kv/" + method, body));
        assertEquals(runsOnReader, Thread.currentThread().equals(serviceThread.get()));
    }

    @Test
    void expiredDeadlineReturnsGatewayTimeout() throws InterruptedException {
        var lockService =
                new LockGrpc.LockImplBase() {
                    @Override
                    public void lock(LockRequest request, StreamObserver<LockResponse> response) {}
                };
        assertEquals(
                "504 {\"code\":4,\"message\":\"context deadline exceeded\"}",
                execute(
                        newGateway(lockService),
                        newRequest("POST", "/v3/lock/lock", "grpc-timeout", "10m"),
                        ""));
        assertEquals(
                "400 {\"code\":3,\"message\":\"invalid grpc-timeout: soon\"}",
                execute(
                        newGateway(lockService),
                        newRequest("POST", "/v3/lock/lock", "grpc-timeout", "soon"),
                        ""));
    }
}
