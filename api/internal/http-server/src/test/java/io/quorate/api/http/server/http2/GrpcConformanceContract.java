package io.quorate.api.http.server.http2;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptors;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.quorate.api.http.grpc.server.GrpcServerSettings;
import io.quorate.testing.TcpProxy;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Conformance tests for a gRPC server, driven by grpc-java's Netty client. They run against
 * Quorate's server, stock Helidon, and grpc-java's server. The grpc-java server is the reference
 * implementation: if it fails a test, the test is wrong.
 */
@Timeout(120)
abstract class GrpcConformanceContract {
    /** The server under test. */
    interface Server extends AutoCloseable {
        int port();

        /** Starts a graceful shutdown: sends GOAWAY and lets active calls complete. */
        void stop(Duration gracePeriod);

        @Override
        void close();
    }

    static final int MAX_MESSAGE_BYTES = 2 << 20;
    private static final long WAIT_SECONDS = 60;

    final ConformanceService service = new ConformanceService();
    private final List<ManagedChannel> channels = new ArrayList<>();
    Server server;
    TcpProxy proxy;
    ManagedChannel channel;

    abstract Server start(ConformanceService service, GrpcServerSettings settings) throws Exception;

    @BeforeEach
    void startServer() throws Exception {
        server = start(service, GrpcServerSettings.DEFAULTS.withMaxMessageBytes(MAX_MESSAGE_BYTES));
        proxy = new TcpProxy(server.port());
        channel = newChannel();
    }

    @AfterEach
    void close() throws Exception {
        channels.forEach(ManagedChannel::shutdownNow);
        service.gate.release(1_000_000);
        proxy.close();
        server.close();
    }

    ManagedChannel newChannel() {
        ManagedChannel newChannel =
                NettyChannelBuilder.forAddress("127.0.0.1", proxy.port())
                        .usePlaintext()
                        .disableRetry()
                        .maxInboundMessageSize(64 << 20)
                        .build();
        channels.add(newChannel);
        return newChannel;
    }

    byte[] call(MethodDescriptor<byte[], byte[]> method, byte[] request) {
        return ClientCalls.blockingUnaryCall(
                channel,
                method,
                CallOptions.DEFAULT.withDeadlineAfter(WAIT_SECONDS, TimeUnit.SECONDS),
                request);
    }

    String call(String command) {
        return ConformanceService.text(
                call(ConformanceService.EXECUTE, ConformanceService.bytes(command)));
    }

    Status callExpectingFailure(String command) {
        return assertThrows(StatusRuntimeException.class, () -> call(command)).getStatus();
    }

    CompletableFuture<byte[]> callAsync(
            MethodDescriptor<byte[], byte[]> method, String command, CallOptions options) {
        CompletableFuture<byte[]> result = new CompletableFuture<>();
        ClientCalls.asyncUnaryCall(
                channel.newCall(method, options),
                ConformanceService.bytes(command),
                new StreamObserver<>() {
                    @Override
                    public void onNext(byte[] message) {
                        result.complete(message);
                    }

                    @Override
                    public void onError(Throwable t) {
                        result.completeExceptionally(t);
                    }

                    @Override
                    public void onCompleted() {}
                });
        return result;
    }

    CompletableFuture<byte[]> callAsync(String command) {
        return callAsync(
                ConformanceService.EXECUTE,
                command,
                CallOptions.DEFAULT.withDeadlineAfter(WAIT_SECONDS, TimeUnit.SECONDS));
    }

    /** Waits until the service records the given event, skipping all others. */
    void awaitEvent(String event) throws InterruptedException {
        String next;
        do {
            next = service.events.poll(WAIT_SECONDS, TimeUnit.SECONDS);
            assertNotNull(next, "the service never recorded the event " + event);
        } while (!next.equals(event));
    }

    private static StatusRuntimeException awaitFailure(CompletableFuture<?> call) {
        var thrown =
                assertThrows(
                        java.util.concurrent.ExecutionException.class,
                        () -> call.get(WAIT_SECONDS, TimeUnit.SECONDS));
        return (StatusRuntimeException) thrown.getCause();
    }

    private void assertConnectionSurvived() {
        assertEquals("next request", call("next request"));
        assertEquals(1, proxy.acceptedConnections(), "the client must not have reconnected");
    }

    // ---- Responses

    @Test
    void unaryCallReturnsResponse() {
        assertEquals("hello", call("hello"));
        assertEquals("", call(""));
    }

    @Test
    void statusReachesTheClient() {
        Status status =
                callExpectingFailure(
                        "status:11:etcdserver: mvcc: required revision has been compacted");
        assertEquals(Status.Code.OUT_OF_RANGE, status.getCode());
        assertEquals(
                "etcdserver: mvcc: required revision has been compacted", status.getDescription());
        assertConnectionSurvived();
    }

    @Test
    void statusMessageIsPercentEncoded() {
        Status status = callExpectingFailure("status:3:été 100% \n two, 日本");
        assertEquals("été 100% \n two, 日本", status.getDescription());
    }

    @Test
    void handlerExceptionReturnsUnknown() {
        assertEquals(Status.Code.UNKNOWN, callExpectingFailure("boom").getCode());
        assertConnectionSurvived();
    }

    @Test
    void unknownMethodsAreUnimplemented() {
        for (String name : List.of("probe.Probe/Nope", "no.such.Service/Do")) {
            var method = ConformanceService.EXECUTE.toBuilder().setFullMethodName(name).build();
            var thrown =
                    assertThrows(
                            StatusRuntimeException.class,
                            () -> call(method, ConformanceService.bytes("x")));
            assertEquals(Status.Code.UNIMPLEMENTED, thrown.getStatus().getCode());
        }
        assertConnectionSurvived();
    }

    @Test
    void metadataRoundTrips() {
        Metadata metadata = new Metadata();
        metadata.put(ConformanceService.ECHO_KEY, "echoed value");
        metadata.put(ConformanceService.ECHO_BINARY_KEY, new byte[] {1, 2, (byte) 250, 0});
        AtomicReference<Metadata> headers = new AtomicReference<>();
        AtomicReference<Metadata> trailers = new AtomicReference<>();
        var interceptedChannel =
                ClientInterceptors.intercept(
                        channel,
                        MetadataUtils.newAttachHeadersInterceptor(metadata),
                        MetadataUtils.newCaptureMetadataInterceptor(headers, trailers));
        byte[] response =
                ClientCalls.blockingUnaryCall(
                        interceptedChannel,
                        ConformanceService.EXECUTE,
                        CallOptions.DEFAULT,
                        ConformanceService.bytes("context"));
        assertEquals(
                "echoed value",
                ConformanceService.text(response),
                "the handler must see the metadata value in its Context");
        assertEquals("echoed value", headers.get().get(ConformanceService.ECHO_KEY));
        assertArrayEquals(
                new byte[] {1, 2, (byte) 250, 0},
                headers.get().get(ConformanceService.ECHO_BINARY_KEY));
    }

    @Test
    void trailersAccompanyStatus() {
        var thrown = assertThrows(StatusRuntimeException.class, () -> call("trailers"));
        assertEquals("why", thrown.getStatus().getDescription());
        assertEquals("in trailers", thrown.getTrailers().get(ConformanceService.ECHO_KEY));
        assertArrayEquals(
                new byte[] {0, (byte) 200, 7},
                thrown.getTrailers().get(ConformanceService.ECHO_BINARY_KEY));
    }

    // ---- Deadlines, cancellation and disconnects

    @Test
    void deadlineIsInTheContext() {
        long remainingMillis = Long.parseLong(call("deadline"));
        assertTrue(
                remainingMillis > 0 && remainingMillis <= WAIT_SECONDS * 1000,
                "milliseconds left: " + remainingMillis);
    }

    @Test
    void expiredDeadlineCancelsHandler() throws Exception {
        // Establishes the connection before the deadline starts.
        call("hello");
        // Repeats the call if its deadline expires before the handler starts.
        do {
            var call =
                    callAsync(
                            ConformanceService.EXECUTE,
                            "hang",
                            CallOptions.DEFAULT.withDeadlineAfter(500, TimeUnit.MILLISECONDS));
            assertEquals(Status.Code.DEADLINE_EXCEEDED, awaitFailure(call).getStatus().getCode());
        } while (!service.events.contains("hanging"));
        awaitEvent("cancelled");
        assertConnectionSurvived();
    }

    @Test
    void clientCancelReachesTheHandler() throws Exception {
        Context.CancellableContext context = Context.current().withCancellation();
        var call = new AtomicReference<CompletableFuture<byte[]>>();
        context.run(() -> call.set(callAsync("hang")));
        awaitEvent("hanging");
        context.cancel(null);
        awaitEvent("cancelled");
        assertEquals(Status.Code.CANCELLED, awaitFailure(call.get()).getStatus().getCode());
        assertConnectionSurvived();
    }

    @Test
    void clientCancelReachesAnOpenStream() throws Exception {
        BidiCall stream = new BidiCall(channel);
        stream.send("a");
        stream.awaitMessages(1);
        stream.call.cancel("enough", null);
        awaitEvent("cancelled");
        assertConnectionSurvived();
    }

    @Test
    void lostConnectionCancelsItsCalls() throws Exception {
        BidiCall stream = new BidiCall(channel);
        stream.send("a");
        stream.awaitMessages(1);
        callAsync("hang");
        awaitEvent("hanging");
        proxy.resetConnections();
        awaitEvent("cancelled");
        awaitEvent("cancelled");
    }

    @Test
    void callCompletesAfterGracefulChannelShutdown() throws Exception {
        var call = callAsync("gate");
        assertTrue(service.startedHandlers.tryAcquire(WAIT_SECONDS, TimeUnit.SECONDS));
        channel.shutdown();
        service.gate.release();
        assertEquals("through", ConformanceService.text(call.get(WAIT_SECONDS, TimeUnit.SECONDS)));
    }

    // ---- Message sizes

    @Test
    @Tag("GS-05")
    void largeResponsesAreReceivedIntact() {
        for (int size : new int[] {1 << 20, 4 << 20, 10 << 20}) {
            byte[] response =
                    call(ConformanceService.EXECUTE, ConformanceService.bytes("big:" + size));
            assertArrayEquals(ConformanceService.randomBytes(size), response);
        }
        assertConnectionSurvived();
    }

    @Test
    void requestsUpToSizeLimitAreAccepted() {
        for (int size : new int[] {0, 1, 16_379, 16_384, 100_000, 1_500_000, MAX_MESSAGE_BYTES}) {
            assertEquals(
                    "" + size,
                    ConformanceService.text(
                            call(ConformanceService.LENGTH, ConformanceService.randomBytes(size))));
        }
        assertConnectionSurvived();
    }

    @Test
    @Tag("GS-04")
    void oversizedRequestFailsWithResourceExhausted() {
        for (int size : new int[] {MAX_MESSAGE_BYTES + 1, 10 << 20}) {
            var thrown =
                    assertThrows(
                            StatusRuntimeException.class,
                            () -> call(ConformanceService.LENGTH, new byte[size]));
            assertEquals(
                    Status.Code.RESOURCE_EXHAUSTED,
                    thrown.getStatus().getCode(),
                    thrown.getStatus()::toString);
        }
        assertConnectionSurvived();
    }

    @Test
    @Tag("GS-16")
    void compressedRequestsAreRead() {
        for (int size : new int[] {100, 100_000, 1_000_000}) {
            byte[] response =
                    ClientCalls.blockingUnaryCall(
                            channel,
                            ConformanceService.LENGTH,
                            CallOptions.DEFAULT
                                    .withCompression("gzip")
                                    .withDeadlineAfter(WAIT_SECONDS, TimeUnit.SECONDS),
                            ConformanceService.randomBytes(size));
            assertEquals("" + size, ConformanceService.text(response));
        }
        assertConnectionSurvived();
    }

    @Test
    @Tag("GS-04")
    void decompressionBombIsRejected() {
        // 10 MiB of zeros compress to 10 kB: below the limit on the wire, but above it after
        // decompression.
        var thrown =
                assertThrows(
                        StatusRuntimeException.class,
                        () ->
                                ClientCalls.blockingUnaryCall(
                                        channel,
                                        ConformanceService.LENGTH,
                                        CallOptions.DEFAULT
                                                .withCompression("gzip")
                                                .withDeadlineAfter(WAIT_SECONDS, TimeUnit.SECONDS),
                                        new byte[10 << 20]));
        // grpc-java detects this inside the marshaller, too late for a specific status, and reports
        // UNKNOWN.
        assertTrue(
                List.of(Status.Code.RESOURCE_EXHAUSTED, Status.Code.UNKNOWN)
                        .contains(thrown.getStatus().getCode()),
                thrown::toString);
        assertConnectionSurvived();
    }

    @Test
    void responsesAreCompressedOnlyIfHandlerEnablesIt() {
        assertEquals("gzip", responseEncoding("gzip:100000"));
        assertEquals("identity", responseEncoding("big:100000"));
    }

    private String responseEncoding(String command) {
        AtomicReference<Metadata> headers = new AtomicReference<>();
        var interceptedChannel =
                ClientInterceptors.intercept(
                        channel,
                        MetadataUtils.newCaptureMetadataInterceptor(
                                headers, new AtomicReference<>()));
        byte[] response =
                ClientCalls.blockingUnaryCall(
                        interceptedChannel,
                        ConformanceService.EXECUTE,
                        CallOptions.DEFAULT.withDeadlineAfter(WAIT_SECONDS, TimeUnit.SECONDS),
                        ConformanceService.bytes(command));
        assertArrayEquals(ConformanceService.randomBytes(100_000), response);
        String encoding =
                headers.get()
                        .get(Metadata.Key.of("grpc-encoding", Metadata.ASCII_STRING_MARSHALLER));
        return encoding == null ? "identity" : encoding;
    }

    // ---- Concurrency

    @Test
    @Tag("GS-08")
    void supportsThousandConcurrentCallsPerConnection() throws Exception {
        List<CompletableFuture<byte[]>> calls = new ArrayList<>();
        for (int i = 0; i < 1000; i++) {
            calls.add(callAsync("gate"));
        }
        assertTrue(
                service.startedHandlers.tryAcquire(1000, WAIT_SECONDS, TimeUnit.SECONDS),
                () -> "handlers running: " + service.startedHandlers.availablePermits());
        service.gate.release(1000);
        for (var call : calls) {
            assertEquals(
                    "through", ConformanceService.text(call.get(WAIT_SECONDS, TimeUnit.SECONDS)));
        }
        assertConnectionSurvived();
    }

    @Test
    void sustainsConcurrentLargeResponses() throws Exception {
        byte[] request = ConformanceService.bytes("big:300000");
        Map<String, Integer> errors =
                runConcurrentCalls(400, 40, ConformanceService.EXECUTE, request, 300_000);
        assertEquals(Map.of(), errors);
        assertConnectionSurvived();
    }

    @Test
    void sustainsConcurrentLargeRequests() throws Exception {
        byte[] request = ConformanceService.randomBytes(16_384);
        Map<String, Integer> errors =
                runConcurrentCalls(5_000, 100, ConformanceService.LENGTH, request, 5);
        assertEquals(Map.of(), errors);
        assertConnectionSurvived();
    }

    /**
     * Makes the given number of calls with bounded concurrency, and returns the count of each kind
     * of error.
     */
    private Map<String, Integer> runConcurrentCalls(
            int count,
            int concurrency,
            MethodDescriptor<byte[], byte[]> method,
            byte[] request,
            int responseBytes)
            throws InterruptedException {
        Map<String, Integer> errors = new ConcurrentHashMap<>();
        Semaphore permits = new Semaphore(concurrency);
        for (int i = 0; i < count; i++) {
            if (!permits.tryAcquire(WAIT_SECONDS, TimeUnit.SECONDS)) {
                errors.merge("stuck at call " + i, 1, Integer::sum);
                return errors;
            }
            ClientCalls.asyncUnaryCall(
                    channel.newCall(
                            method, CallOptions.DEFAULT.withDeadlineAfter(30, TimeUnit.SECONDS)),
                    request,
                    new StreamObserver<>() {
                        @Override
                        public void onNext(byte[] response) {
                            if (response.length != responseBytes) {
                                errors.merge("length " + response.length, 1, Integer::sum);
                            }
                        }

                        @Override
                        public void onError(Throwable t) {
                            errors.merge(t.toString(), 1, Integer::sum);
                            permits.release();
                        }

                        @Override
                        public void onCompleted() {
                            permits.release();
                        }
                    });
        }
        if (!permits.tryAcquire(concurrency, WAIT_SECONDS, TimeUnit.SECONDS)) {
            errors.merge(
                    "calls that never completed",
                    concurrency - permits.availablePermits(),
                    Integer::sum);
        }
        return errors;
    }

    @Test
    void busyStreamDoesNotBlockOtherCalls() throws Exception {
        BidiCall stream = new BidiCall(channel);
        for (int i = 0; i < 4_000; i++) {
            stream.call.sendMessage(ConformanceService.bytes("message " + i));
        }
        assertEquals("meanwhile", call("meanwhile"));
        stream.awaitMessages(4_000);
        stream.call.halfClose();
        assertEquals(Status.OK.getCode(), stream.awaitStatus().getCode());
        assertConnectionSurvived();
    }

    @Test
    void blockedHandlersDoNotBlockOtherCalls() throws Exception {
        for (int i = 0; i < 50; i++) {
            callAsync("gate");
        }
        assertTrue(service.startedHandlers.tryAcquire(50, WAIT_SECONDS, TimeUnit.SECONDS));
        assertConnectionSurvived();
    }

    @Test
    void clientStreamIsCollected() throws Exception {
        CompletableFuture<byte[]> result = new CompletableFuture<>();
        StreamObserver<byte[]> requestObserver =
                ClientCalls.asyncClientStreamingCall(
                        channel.newCall(
                                ConformanceService.COLLECT,
                                CallOptions.DEFAULT.withDeadlineAfter(
                                        WAIT_SECONDS, TimeUnit.SECONDS)),
                        new StreamObserver<>() {
                            @Override
                            public void onNext(byte[] message) {
                                result.complete(message);
                            }

                            @Override
                            public void onError(Throwable t) {
                                result.completeExceptionally(t);
                            }

                            @Override
                            public void onCompleted() {}
                        });
        for (int i = 0; i < 100; i++) {
            requestObserver.onNext(new byte[50_000]);
        }
        requestObserver.onCompleted();
        assertEquals(
                "5000000", ConformanceService.text(result.get(WAIT_SECONDS, TimeUnit.SECONDS)));
    }

    // ---- Backpressure

    @Test
    void slowReaderBlocksOnlyItsOwnStream() throws Exception {
        ManualFlowControlCall reader = new ManualFlowControlCall(channel, 400, 65_536);
        reader.call.request(1);
        assertTrue(reader.receivedMessages.tryAcquire(1, WAIT_SECONDS, TimeUnit.SECONDS));
        String event = service.events.poll(WAIT_SECONDS, TimeUnit.SECONDS);
        assertTrue(
                event != null && event.startsWith("full:"),
                "the sender must have been blocked: " + event);
        assertConnectionSurvived();
        reader.call.request(1000);
        assertTrue(
                reader.receivedMessages.tryAcquire(399, WAIT_SECONDS, TimeUnit.SECONDS),
                () -> "messages after resuming: " + reader.receivedMessages.availablePermits());
        assertEquals(Status.Code.OK, reader.status.get(WAIT_SECONDS, TimeUnit.SECONDS).getCode());
    }

    @Test
    void cancellingSlowReaderCancelsHandler() throws Exception {
        ManualFlowControlCall reader = new ManualFlowControlCall(channel, 400, 65_536);
        reader.call.request(1);
        assertTrue(reader.receivedMessages.tryAcquire(1, WAIT_SECONDS, TimeUnit.SECONDS));
        reader.call.cancel("enough", null);
        awaitEvent("cancelled");
        assertConnectionSurvived();
    }

    @Test
    void handlerDemandAppliesBackpressure() throws Exception {
        BidiCall stream = new BidiCall(channel, ConformanceService.ONE_BY_ONE);
        int count = 100;
        for (int i = 0; i < count; i++) {
            stream.call.sendMessage(new byte[60_000]);
        }
        stream.call.halfClose();
        service.readPermits.release();
        awaitEvent("took:1");
        assertConnectionSurvived();
        assertFalse(
                stream.call.isReady(),
                "6 MB were sent although the handler requested only one message");
        assertTrue(service.events.isEmpty(), "a message was delivered without being requested");
        service.readPermits.release(count);
        awaitEvent("took:" + count);
        assertEquals(Status.Code.OK, stream.awaitStatus().getCode());
        assertConnectionSurvived();
    }

    // ---- Mass cancellation

    @Test
    void connectionSurvivesManyCancelledCalls() throws Exception {
        BidiCall longLivedStream = new BidiCall(channel);
        longLivedStream.send("a");
        longLivedStream.awaitMessages(1);
        for (int i = 0; i < 200; i++) {
            Context.CancellableContext context = Context.current().withCancellation();
            context.run(() -> callAsync("hang"));
            awaitEvent("hanging");
            context.cancel(null);
        }
        longLivedStream.send("b");
        longLivedStream.awaitMessages(1);
        assertConnectionSurvived();
    }

    @Test
    void connectionSurvivesManyCancelledStreams() throws Exception {
        BidiCall longLivedStream = new BidiCall(channel);
        longLivedStream.send("a");
        longLivedStream.awaitMessages(1);
        for (int i = 0; i < 200; i++) {
            BidiCall otherCall = new BidiCall(channel);
            otherCall.send("x");
            otherCall.awaitMessages(1);
            otherCall.call.cancel("enough", null);
        }
        longLivedStream.send("b");
        longLivedStream.awaitMessages(1);
        assertConnectionSurvived();
    }

    @Test
    void connectionSurvivesCallsRejectedBeforeRequestBodyArrives() {
        Metadata rejectMetadata = new Metadata();
        rejectMetadata.put(ConformanceService.REJECT_KEY, "1");
        var interceptedChannel =
                ClientInterceptors.intercept(
                        channel, MetadataUtils.newAttachHeadersInterceptor(rejectMetadata));
        for (int i = 0; i < 200; i++) {
            var thrown =
                    assertThrows(
                            StatusRuntimeException.class,
                            () ->
                                    ClientCalls.blockingUnaryCall(
                                            interceptedChannel,
                                            ConformanceService.EXECUTE,
                                            CallOptions.DEFAULT.withDeadlineAfter(
                                                    WAIT_SECONDS, TimeUnit.SECONDS),
                                            new byte[30_000]));
            assertEquals(Status.Code.UNAUTHENTICATED, thrown.getStatus().getCode());
        }
        assertConnectionSurvived();
    }

    // ---- Shutdown

    @Test
    void gracefulStopLetsActiveCallsComplete() throws Exception {
        var call = callAsync("gate");
        assertTrue(service.startedHandlers.tryAcquire(WAIT_SECONDS, TimeUnit.SECONDS));
        server.stop(Duration.ofSeconds(30));
        // After GOAWAY, the client opens a new connection for new calls, which the server closes.
        Wait.until(() -> {
            try {
                call("probe");
                return false;
            } catch (StatusRuntimeException e) {
                // This client reports UNKNOWN if the connection closes while a call is written.
                return e.getStatus().getCode() == Status.Code.UNAVAILABLE;
            }
        });
        assertFalse(call.isDone());
        service.gate.release();
        assertEquals("through", ConformanceService.text(call.get(WAIT_SECONDS, TimeUnit.SECONDS)));
    }

    @Test
    void gracefulStopCancelsCallsAfterGracePeriod() throws Exception {
        BidiCall stream = new BidiCall(channel);
        stream.send("a");
        stream.awaitMessages(1);
        server.stop(Duration.ofMillis(200));
        awaitEvent("cancelled");
        assertFalse(stream.awaitStatus().isOk());
    }

    // ---- Helpers

    /** A bidirectional call that counts its responses. */
    static final class BidiCall {
        final ClientCall<byte[], byte[]> call;
        private final Semaphore receivedMessages = new Semaphore(0);
        private final CompletableFuture<Status> status = new CompletableFuture<>();

        BidiCall(ManagedChannel channel) {
            this(channel, ConformanceService.ECHO_ALL);
        }

        BidiCall(ManagedChannel channel, MethodDescriptor<byte[], byte[]> method) {
            call = channel.newCall(method, CallOptions.DEFAULT);
            call.start(
                    new ClientCall.Listener<>() {
                        @Override
                        public void onMessage(byte[] message) {
                            receivedMessages.release();
                        }

                        @Override
                        public void onClose(Status finalStatus, Metadata trailers) {
                            status.complete(finalStatus);
                        }
                    },
                    new Metadata());
            call.request(1_000_000);
        }

        void send(String text) {
            call.sendMessage(ConformanceService.bytes(text));
        }

        void awaitMessages(int count) throws InterruptedException {
            assertTrue(
                    receivedMessages.tryAcquire(count, WAIT_SECONDS, TimeUnit.SECONDS),
                    () -> "messages received: " + receivedMessages.availablePermits());
        }

        Status awaitStatus() throws Exception {
            return status.get(WAIT_SECONDS, TimeUnit.SECONDS);
        }
    }

    /** A server-streaming call that receives only the messages that the test requests. */
    static final class ManualFlowControlCall {
        final ClientCall<byte[], byte[]> call;
        final Semaphore receivedMessages = new Semaphore(0);
        final CompletableFuture<Status> status = new CompletableFuture<>();

        ManualFlowControlCall(ManagedChannel channel, int count, int size) {
            call = channel.newCall(ConformanceService.STREAM, CallOptions.DEFAULT);
            call.start(
                    new ClientCall.Listener<>() {
                        @Override
                        public void onMessage(byte[] message) {
                            receivedMessages.release();
                        }

                        @Override
                        public void onClose(Status finalStatus, Metadata trailers) {
                            status.complete(finalStatus);
                        }
                    },
                    new Metadata());
            call.sendMessage(ConformanceService.bytes(count + ":" + size));
            call.halfClose();
        }
    }
}
