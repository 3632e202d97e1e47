package io.quorate.engine.service.v3.rpc;

import static io.quorate.engine.node.testing.TestMember.textOf;
import static io.quorate.engine.service.v3.TestRequests.assertRejected;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.InternalMetadata;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.stub.MetadataUtils;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.api.proto.health.HealthCheckRequest;
import io.quorate.api.proto.health.HealthCheckResponse;
import io.quorate.api.proto.health.HealthCheckResponse.ServingStatus;
import io.quorate.api.proto.health.HealthGrpc;
import io.quorate.engine.node.metrics.RequestFormatter;
import io.quorate.engine.service.v3.V3Server;
import io.quorate.engine.service.v3.service.HealthService;
import io.quorate.engine.settings.Configuration;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.ResourceBundle;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/**
 * Tests the preconditions, metrics and slow-request log of a call, using the health service because
 * it is the simplest service to call.
 */
class GrpcPipelineTest {
    private static final HealthCheckRequest CHECK_REQUEST = HealthCheckRequest.getDefaultInstance();

    private final MetricRegistry metrics = new MetricRegistry();
    private final AtomicBoolean clusterVersionKnown = new AtomicBoolean(true);
    private final AtomicBoolean hasLeader = new AtomicBoolean(true);
    private final AtomicLong nanoClock = new AtomicLong();
    private final CapturingLogger log = new CapturingLogger();
    private final AtomicBoolean isServing = new AtomicBoolean(true);
    private final ScheduledExecutorService healthTimer =
            Executors.newSingleThreadScheduledExecutor();
    private final V3Server member = new V3Server();
    private final ServerServiceDefinition service = bindHealthService();

    /** How far the fake clock advances while a call is served. */
    private volatile Duration callDuration = Duration.ZERO;

    private final ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor();

    private Server server;
    private ManagedChannel channel;

    @AfterEach
    void stop() {
        if (server != null) {
            channel.shutdownNow();
            server.shutdownNow();
        }
        executor.close();
        healthTimer.shutdownNow();
        member.close();
    }

    @Test
    @Tag("GS-15")
    void healthServiceReportsEachChangeOfStatus() {
        HealthGrpc.HealthBlockingStub client = startServerAndConnect();
        var watch = client.watch(CHECK_REQUEST);
        assertEquals(ServingStatus.SERVING, watch.next().getStatus());
        isServing.set(false);
        assertEquals(ServingStatus.NOT_SERVING, client.check(CHECK_REQUEST).getStatus());
        assertEquals(ServingStatus.NOT_SERVING, watch.next().getStatus());
        isServing.set(true);
        assertEquals(ServingStatus.SERVING, watch.next().getStatus());
    }

    @Test
    @Tag("GS-14")
    @Tag("ER-47")
    void callsAreRejectedUntilClusterVersionIsKnown() {
        HealthGrpc.HealthBlockingStub client = startServerAndConnect();
        clusterVersionKnown.set(false);
        assertRejected(
                Status.Code.FAILED_PRECONDITION,
                "etcdserver: not capable",
                () -> client.check(CHECK_REQUEST));
        clusterVersionKnown.set(true);
        client.check(CHECK_REQUEST);
    }

    @Test
    @Tag("GS-09")
    @Tag("ER-44")
    void requireLeaderHeaderFailsWithoutLeader() {
        HealthGrpc.HealthBlockingStub client = startServerAndConnect();
        hasLeader.set(false);
        client.check(CHECK_REQUEST);
        withHeader(client, "hasleader", "false").check(CHECK_REQUEST);
        assertRejected(
                Status.Code.UNAVAILABLE,
                "etcdserver: no leader",
                () -> withHeader(client, "hasleader", "true").check(CHECK_REQUEST));
        assertRejected(
                Status.Code.UNAVAILABLE,
                "etcdserver: no leader",
                () -> withHeader(client, "hasleader", "true").watch(CHECK_REQUEST).next());
        hasLeader.set(true);
        withHeader(client, "hasleader", "true").check(CHECK_REQUEST);
    }

    @Test
    @Tag("GS-11")
    @Tag("ME-11")
    void requestsAreCountedByClientApiVersion() {
        HealthGrpc.HealthBlockingStub client = startServerAndConnect();
        client.check(CHECK_REQUEST);
        withHeader(client, "client-api-version", "3.7.1").check(CHECK_REQUEST);
        withHeader(client, "client-api-version", "3.7.1").watch(CHECK_REQUEST).next();
        assertMetric(requestsSample("unknown", "unary", 1));
        assertMetric(requestsSample("3.7.1", "unary", 1));
        assertMetric(requestsSample("3.7.1", "stream", 1));
    }

    @Test
    @Tag("GS-11")
    void clientVersionLabelsAreBounded() {
        HealthGrpc.HealthBlockingStub client = startServerAndConnect();
        for (int i = 0; i < 150; i++) {
            withHeader(client, "client-api-version", "version-" + i).check(CHECK_REQUEST);
        }
        assertMetric(requestsSample("version-99", "unary", 1));
        assertFalse(textOf(metrics).contains("version-100"), textOf(metrics));
        assertMetric(requestsSample("unknown", "unary", 50));
    }

    /**
     * Bypasses the network, because grpc-java's client cannot send non-ASCII metadata, although
     * other clients can.
     */
    @Test
    @Tag("GS-11")
    @Tag("GS-12")
    @Tag("ER-07")
    void clientVersionMustBeValidUtf8() {
        byte[] invalidUtf8 = {(byte) 0xc3, '('};
        assertEquals("etcdserver: invalid client api version", preconditionResult(invalidUtf8));
        assertEquals("served", preconditionResult("é".getBytes(StandardCharsets.UTF_8)));
        hasLeader.set(false);
        assertEquals("etcdserver: invalid client api version", preconditionResult(invalidUtf8));
        assertEquals("etcdserver: no leader", preconditionResult(new byte[] {'3'}));
        clusterVersionKnown.set(false);
        assertEquals("etcdserver: not capable", preconditionResult(invalidUtf8));
    }

    private String preconditionResult(byte[] version) {
        Metadata metadata = new Metadata();
        metadata.put(InternalMetadata.keyOf("client-api-version", new RawMarshaller()), version);
        metadata.put(
                InternalMetadata.keyOf("hasleader", new RawMarshaller()),
                new byte[] {'t', 'r', 'u', 'e'});
        RecordingCall call = new RecordingCall();
        @SuppressWarnings("unchecked") // the types of the Check method
        var check =
                (ServerMethodDefinition<HealthCheckRequest, HealthCheckResponse>)
                        service.getMethod(HealthGrpc.getCheckMethod().getFullMethodName());
        var _ = check.getServerCallHandler().startCall(call, metadata);
        return call.status == null ? "served" : call.status.getDescription();
    }

    private static String requestsSample(String version, String type, int count) {
        return "etcd_server_client_requests_total{client_api_version=\"%s\",type=\"%s\"} %d\n"
                .formatted(version, type, count);
    }

    @Test
    @Tag("ME-38")
    void extensiveMetricsRecordLatency() {
        nanoClock.set(0);
        callDuration = Duration.ofMillis(30);
        HealthGrpc.HealthBlockingStub client = startServerAndConnect();
        client.check(CHECK_REQUEST);
        String labels =
                "grpc_method=\"Check\",grpc_service=\"grpc.health.v1.Health\",grpc_type=\"unary\"";
        assertMetric("grpc_server_handling_seconds_bucket{" + labels + ",le=\"0.025\"} 0\n");
        assertMetric("grpc_server_handling_seconds_bucket{" + labels + ",le=\"0.05\"} 1\n");
        assertMetric("grpc_server_handling_seconds_count{" + labels + "} 1\n");
    }

    @Test
    @Tag("GS-17")
    void slowCallIsLoggedWithoutPayload() throws InterruptedException {
        callDuration = Duration.ofMillis(301);
        HealthGrpc.HealthBlockingStub client = startServerAndConnect();
        HealthCheckRequest request = HealthCheckRequest.newBuilder().setService("secret").build();
        assertRejected(Status.Code.NOT_FOUND, "unknown service", () -> client.check(request));

        Map<?, ?> fields = log.entries.poll(30, TimeUnit.SECONDS);
        assertEquals("/grpc.health.v1.Health/Check", fields.get("response type"));
        assertEquals(Duration.ofMillis(301), fields.get("time spent"));
        assertEquals(request.getSerializedSize(), fields.get("request size"));
        assertEquals(0, fields.get("response size"));
        assertTrue(fields.get("remote").toString().startsWith("127.0.0.1:"), fields.toString());
        assertFalse(fields.toString().contains("secret"), fields.toString());
    }

    @Test
    void slowCallsAreAllCountedButLoggedAtALimitedRate() {
        callDuration = Duration.ofMillis(301);
        HealthGrpc.HealthBlockingStub client = startServerAndConnect();
        for (int i = 0; i < 25; i++) client.check(CHECK_REQUEST);
        Wait.until(() ->
                metrics.toText().contains("quorate_server_slow_requests_total 25")
                        && log.entries.size() >= 10);
        assertEquals(10, log.entries.size());

        callDuration = Duration.ofMinutes(1);
        client.check(CHECK_REQUEST);

        Wait.until(() -> log.entries.size() == 11);
        assertEquals(15L, List.copyOf(log.entries).getLast().get("suppressed-warnings"));
    }

    @Test
    @Tag("GS-17")
    void callWithinThresholdIsNotLogged() {
        callDuration = Duration.ofMillis(300);
        HealthGrpc.HealthBlockingStub client = startServerAndConnect();
        client.check(CHECK_REQUEST);
        assertTrue(log.entries.isEmpty());
    }

    private ServerServiceDefinition bindHealthService() {
        BooleanSupplier checkClusterVersion =
                () -> {
                    nanoClock.addAndGet(callDuration.toNanos());
                    return clusterVersionKnown.get();
                };
        return new GrpcPipeline(
                        member.pipeline,
                        new Preconditions(
                                checkClusterVersion, hasLeader::get, () -> false, metrics),
                        new LeaderMonitor(
                                hasLeader::get, () -> false, TimeUnit.DAYS.toNanos(1), healthTimer),
                        method -> new RpcMetrics(method, /* recordLatency= */ true, metrics),
                        new SlowRequestLog(
                                Duration.ofMillis(300),
                                new RequestFormatter(Configuration.DEFAULT),
                                nanoClock::get,
                                log,
                                metrics),
                        Optional.empty())
                .bind(new HealthService(isServing::get, healthTimer).routes())
                .getFirst();
    }

    private HealthGrpc.HealthBlockingStub startServerAndConnect() {
        server = V3Server.startGrpcServer(List.of(service), executor);
        channel = V3Server.newChannel(server.getPort());
        return HealthGrpc.newBlockingStub(channel).withDeadlineAfter(30, TimeUnit.SECONDS);
    }

    private static HealthGrpc.HealthBlockingStub withHeader(
            HealthGrpc.HealthBlockingStub client, String name, String value) {
        return withHeader(client, name, value.getBytes(StandardCharsets.US_ASCII));
    }

    private static HealthGrpc.HealthBlockingStub withHeader(
            HealthGrpc.HealthBlockingStub client, String name, byte[] value) {
        Metadata metadata = new Metadata();
        metadata.put(InternalMetadata.keyOf(name, new RawMarshaller()), value);
        return client.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(metadata));
    }

    private void assertMetric(String sample) {
        String text = textOf(metrics);
        assertTrue(text.contains(sample), () -> sample + " is not in\n" + text);
    }

    /** Passes metadata through as raw bytes, as a non-Java client may send it. */
    private static final class RawMarshaller
            implements InternalMetadata.TrustedAsciiMarshaller<byte[]> {
        @Override
        public byte[] toAsciiString(byte[] value) {
            return value;
        }

        @Override
        public byte[] parseAsciiString(byte[] serialized) {
            return serialized;
        }
    }

    /** A call that records its final status. */
    private static final class RecordingCall
            extends ServerCall<HealthCheckRequest, HealthCheckResponse> {
        private Status status;

        @Override
        public void close(Status status, Metadata trailers) {
            this.status = status;
        }

        @Override
        public MethodDescriptor<HealthCheckRequest, HealthCheckResponse> getMethodDescriptor() {
            return HealthGrpc.getCheckMethod();
        }

        @Override
        public void request(int messages) {}

        @Override
        public void sendHeaders(Metadata headers) {}

        @Override
        public void sendMessage(HealthCheckResponse message) {}

        @Override
        public boolean isCancelled() {
            return false;
        }
    }

    /** Captures the fields of each log entry. */
    private static final class CapturingLogger implements System.Logger {
        final BlockingQueue<Map<?, ?>> entries = new LinkedBlockingQueue<>();

        @Override
        public String getName() {
            return "test";
        }

        @Override
        public boolean isLoggable(Level level) {
            return true;
        }

        @Override
        public void log(Level level, ResourceBundle bundle, String text, Throwable thrown) {
            throw new AssertionError(text, thrown);
        }

        @Override
        public void log(Level level, ResourceBundle bundle, String format, Object... fields) {
            assertEquals(Level.WARNING, level);
            entries.add((Map<?, ?>) fields[0]);
        }
    }
}
