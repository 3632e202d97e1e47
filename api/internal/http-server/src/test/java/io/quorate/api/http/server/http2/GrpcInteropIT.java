package io.quorate.api.http.server.http2;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerInterceptors;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.testing.integration.AbstractInteropTest;
import io.grpc.testing.integration.TestServiceImpl;
import io.quorate.api.http.grpc.server.GrpcServerSettings;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.stream.Stream;

/**
 * Runs gRPC's interoperability tests (interop-test-descriptions.md), with grpc-java's test client
 * and test service, against Quorate's server.
 */
@Timeout(120)
@Tag("ci")
final class GrpcInteropIT {
    /** One interoperability test case. */
    private interface InteropCase {
        void run(AbstractInteropTest client) throws Exception;
    }

    private static final Map<String, InteropCase> CASES =
            Map.ofEntries(
                    Map.entry("empty_unary", AbstractInteropTest::emptyUnary),
                    Map.entry("large_unary", AbstractInteropTest::largeUnary),
                    Map.entry("client_compressed_unary", c -> c.clientCompressedUnary(false)),
                    Map.entry(
                            "server_compressed_unary", AbstractInteropTest::serverCompressedUnary),
                    Map.entry("client_streaming", AbstractInteropTest::clientStreaming),
                    Map.entry(
                            "client_compressed_streaming", c -> c.clientCompressedStreaming(false)),
                    Map.entry("server_streaming", AbstractInteropTest::serverStreaming),
                    Map.entry(
                            "server_compressed_streaming",
                            AbstractInteropTest::serverCompressedStreaming),
                    Map.entry("ping_pong", AbstractInteropTest::pingPong),
                    Map.entry("empty_stream", AbstractInteropTest::emptyStream),
                    Map.entry("cancel_after_begin", AbstractInteropTest::cancelAfterBegin),
                    Map.entry(
                            "cancel_after_first_response",
                            AbstractInteropTest::cancelAfterFirstResponse),
                    Map.entry(
                            "timeout_on_sleeping_server",
                            AbstractInteropTest::timeoutOnSleepingServer),
                    Map.entry("custom_metadata", AbstractInteropTest::customMetadata),
                    Map.entry("status_code_and_message", AbstractInteropTest::statusCodeAndMessage),
                    Map.entry("special_status_message", AbstractInteropTest::specialStatusMessage),
                    Map.entry("unimplemented_method", AbstractInteropTest::unimplementedMethod),
                    Map.entry("unimplemented_service", AbstractInteropTest::unimplementedService),
                    Map.entry("full_duplex_call", AbstractInteropTest::fullDuplexCallShouldSucceed),
                    Map.entry("half_duplex_call", AbstractInteropTest::halfDuplexCallShouldSucceed),
                    Map.entry("very_large_request", AbstractInteropTest::veryLargeRequest),
                    Map.entry("very_large_response", AbstractInteropTest::veryLargeResponse),
                    Map.entry(
                            "server_flow_control",
                            AbstractInteropTest::serverStreamingShouldBeFlowControlled),
                    Map.entry("deadline_exceeded", AbstractInteropTest::deadlineExceeded),
                    Map.entry(
                            "deadline_exceeded_streaming",
                            AbstractInteropTest::deadlineExceededServerStreaming),
                    Map.entry("deadline_not_exceeded", AbstractInteropTest::deadlineNotExceeded),
                    Map.entry("deadline_in_past", AbstractInteropTest::deadlineInPast),
                    Map.entry("max_inbound_exact", AbstractInteropTest::maxInboundSize_exact),
                    Map.entry("max_inbound_too_big", AbstractInteropTest::maxInboundSize_tooBig),
                    Map.entry("max_outbound_exact", AbstractInteropTest::maxOutboundSize_exact),
                    Map.entry("max_outbound_too_big", AbstractInteropTest::maxOutboundSize_tooBig),
                    Map.entry("graceful_shutdown", AbstractInteropTest::gracefulShutdown));

    private static ScheduledExecutorService executor;
    private static GrpcTestServer server;

    @BeforeAll
    static void start() {
        executor = Executors.newScheduledThreadPool(2);
        server =
                GrpcTestServer.startPlaintext(
                        GrpcServerSettings.DEFAULTS.withMaxMessageBytes(
                                AbstractInteropTest.MAX_MESSAGE_SIZE),
                        ServerInterceptors.intercept(
                                new TestServiceImpl(executor), TestServiceImpl.interceptors()));
    }

    @AfterAll
    static void stop() {
        server.close();
        executor.shutdownNow();
    }

    static Stream<String> caseNames() {
        return CASES.keySet().stream().sorted();
    }

    /**
     * Runs a test case, and retries it if the server's deadline fired first. The deadline tests
     * expect the error message of the client's timer, but the server enforces the same deadline, so
     * the two timers race.
     */
    @ParameterizedTest
    @MethodSource("caseNames")
    void interopCases(String name) throws Exception {
        for (int attempt = 1; ; attempt++) {
            try {
                runOnce(Objects.requireNonNull(CASES.get(name)));
                return;
            } catch (AssertionError e) {
                boolean serverDeadlineFiredFirst =
                        "context deadline exceeded".equals(e.getMessage());
                if (!serverDeadlineFiredFirst || attempt == 5) throw e;
            }
        }
    }

    private static void runOnce(InteropCase testCase) throws Exception {
        AbstractInteropTest client = new Client();
        client.setUp();
        try {
            testCase.run(client);
        } finally {
            client.tearDown();
        }
    }

    /**
     * Maps OK with an empty message, which etcd and this server send, to {@link Status#OK}. One
     * test case compares with that constant by identity.
     */
    private static final class CanonicalOk implements ClientInterceptor {
        @Override
        public <ReqT, RespT> ClientCall<ReqT, RespT> interceptCall(
                MethodDescriptor<ReqT, RespT> method, CallOptions options, Channel next) {
            return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
                @Override
                public void start(Listener<RespT> listener, Metadata headers) {
                    super.start(
                            new SimpleForwardingClientCallListener<>(listener) {
                                @Override
                                public void onClose(Status status, Metadata trailers) {
                                    boolean isPlainOk =
                                            status.isOk() && "".equals(status.getDescription());
                                    super.onClose(isPlainOk ? Status.OK : status, trailers);
                                }
                            },
                            headers);
                }
            };
        }
    }

    /** The test client, configured not to expect in-process server metrics. */
    private static final class Client extends AbstractInteropTest {
        @Override
        protected ManagedChannelBuilder<?> createChannelBuilder() {
            return NettyChannelBuilder.forAddress("127.0.0.1", server.port())
                    .intercept(new CanonicalOk())
                    .usePlaintext()
                    .flowControlWindow(TEST_FLOW_CONTROL_WINDOW)
                    .maxInboundMessageSize(MAX_MESSAGE_SIZE);
        }

        @Override
        protected int operationTimeoutMillis() {
            return 60_000;
        }

        @Override
        protected boolean metricsExpected() {
            return false;
        }
    }
}
