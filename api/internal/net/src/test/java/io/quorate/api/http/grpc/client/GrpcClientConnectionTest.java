package io.quorate.api.http.grpc.client;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.CallOptions;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.quorate.api.http.GrpcTimeout;
import io.quorate.api.http.grpc.server.GrpcServerSettings;
import io.quorate.api.http.grpc.server.TestService;
import io.quorate.api.http.http2.Http2Writer;
import io.quorate.api.http.http2.frame.Http2Frames;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Tests the client against the server, without sockets or threads. Replay with {@code -Dseed=N}.
 */
final class GrpcClientConnectionTest {
    private static final MethodDescriptor<byte[], byte[]> ECHO =
            TestService.method("Echo", MethodDescriptor.MethodType.UNARY);
    private static final MethodDescriptor<byte[], byte[]> STREAM =
            TestService.method("Stream", MethodDescriptor.MethodType.BIDI_STREAMING);
    private static final MethodDescriptor<byte[], byte[]> FAIL =
            TestService.method("Fail", MethodDescriptor.MethodType.UNARY);
    private static final MethodDescriptor<byte[], byte[]> UNKNOWN_METHOD =
            TestService.method("Unknown", MethodDescriptor.MethodType.UNARY);
    private static final Metadata.Key<String> TEXT_KEY =
            Metadata.Key.of("k", Metadata.ASCII_STRING_MARSHALLER);
    private static final Metadata.Key<byte[]> BINARY_KEY =
            Metadata.Key.of("k-bin", Metadata.BINARY_BYTE_MARSHALLER);

    private final long seed = Long.getLong("seed", System.nanoTime());
    private final TestService service = new TestService();

    GrpcClientConnectionTest() {
        System.out.println("seed " + seed);
    }

    private ConnectionPair newConnectionPair() {
        return newConnectionPair(GrpcServerSettings.DEFAULTS, GrpcClientSettings.DEFAULTS);
    }

    private ConnectionPair newConnectionPair(
            GrpcServerSettings serverSettings, GrpcClientSettings clientSettings) {
        return new ConnectionPair(
                seed, serverSettings, clientSettings, service.definition(), failingService());
    }

    private static ServerServiceDefinition failingService() {
        return ServerServiceDefinition.builder("t.F")
                .addMethod(
                        MethodDescriptor.<byte[], byte[]>newBuilder()
                                .setFullMethodName("t.F/Fail")
                                .setType(MethodDescriptor.MethodType.UNARY)
                                .setRequestMarshaller(FAIL.getRequestMarshaller())
                                .setResponseMarshaller(FAIL.getResponseMarshaller())
                                .build(),
                        (call, headers) -> failWithEchoedMetadata(call, headers))
                .build();
    }

    /**
     * Echoes the request metadata in the trailers, with a status description that needs
     * percent-encoding.
     */
    private static ServerCall.Listener<byte[]> failWithEchoedMetadata(
            ServerCall<byte[], byte[]> call, Metadata headers) {
        Metadata trailers = new Metadata();
        trailers.put(TEXT_KEY, headers.get(TEXT_KEY));
        trailers.put(BINARY_KEY, headers.get(BINARY_KEY));
        call.close(Status.NOT_FOUND.withDescription("\u00e9t\u00e9 100% \n two"), trailers);
        return new ServerCall.Listener<>() {};
    }

    private static byte[] pseudoRandomBytes(int size) {
        byte[] bytes = new byte[size];
        new Random(size).nextBytes(bytes);
        return bytes;
    }

    @Test
    void errorWhileWritingFailsAllCalls() {
        var pair = newConnectionPair();
        var stream = pair.startCall(STREAM);
        pair.runUntilIdle();
        pair.toServer.onWrite =
                () -> {
                    throw new OutOfMemoryError("injected");
                };

        assertThrows(
                OutOfMemoryError.class, () -> pair.startCall(ECHO).sendUnaryRequest(new byte[1]));
        pair.runUntilIdle();

        assertEquals(Status.Code.UNAVAILABLE, stream.status.getCode());
        assertTrue(pair.toServer.closed);
    }

    @Test
    void firstCallIsSentInOneWriteWithPreface() {
        var pair = newConnectionPair();
        var call = pair.startCall(ECHO).sendUnaryRequest(pseudoRandomBytes(100));
        assertEquals(1, pair.toServer.writeCount);
        pair.runUntilIdle();
        assertTrue(call.status.isOk(), () -> call.status.toString());
        assertArrayEquals(pseudoRandomBytes(100), call.messages.getFirst());
        assertEquals(List.of("established"), pair.clientConnectionEvents);
        assertEquals(0, pair.clientConnection.activeCallCount());
    }

    @Test
    void emptyAndLargeMessagesRoundTrip() {
        var serverSettings = GrpcServerSettings.DEFAULTS.withMaxMessageBytes(8 << 20);
        var clientSettings =
                GrpcClientSettings.DEFAULTS.withMaxMessageBytes(Integer.MAX_VALUE, 8 << 20);
        var pair = newConnectionPair(serverSettings, clientSettings);
        for (int size : new int[] {0, 1, 65_535, 65_536, 300_000, 5 << 20}) {
            var call = pair.startCall(ECHO);
            // A second message would block on flow control, and this thread also transfers the
            // bytes.
            call.call.request(2);
            call.call.sendMessage(pseudoRandomBytes(size));
            call.call.halfClose();
            pair.runUntilIdle();
            assertTrue(call.status.isOk(), () -> size + ": " + call.status);
            assertArrayEquals(pseudoRandomBytes(size), call.messages.getFirst());
        }
    }

    @Test
    void concurrentCallsSucceedOnOneConnection() {
        var pair = newConnectionPair();
        List<ConnectionPair.RecordingCall> calls = new ArrayList<>();
        for (int i = 0; i < 500; i++) {
            calls.add(pair.startCall(ECHO).sendUnaryRequest(pseudoRandomBytes(i * 40)));
        }
        pair.runUntilIdle();
        for (int i = 0; i < calls.size(); i++) {
            assertTrue(calls.get(i).status.isOk());
            assertArrayEquals(pseudoRandomBytes(i * 40), calls.get(i).messages.getFirst());
        }
    }

    @Test
    void callsBeyondStreamLimitAreQueued() {
        var pair =
                newConnectionPair(
                        GrpcServerSettings.DEFAULTS.withMaxConcurrentStreams(2),
                        GrpcClientSettings.DEFAULTS);
        pair.clientConnection.flush();
        pair.runUntilIdle();
        var firstCall = pair.startCall(STREAM);
        var secondCall = pair.startCall(STREAM);
        var thirdCall = pair.startCall(ECHO).sendUnaryRequest(pseudoRandomBytes(10));
        pair.runUntilIdle();
        assertNull(thirdCall.status);
        firstCall.call.cancel("enough", null);
        pair.runUntilIdle();
        assertEquals(Status.Code.CANCELLED, firstCall.status.getCode());
        assertTrue(thirdCall.status.isOk(), () -> thirdCall.status.toString());
        assertNull(secondCall.status);
    }

    @Test
    void cancelClosesACallThatTheServerHasEndedWithUnreadMessages() {
        var pair = newConnectionPair();
        var call = pair.startCall(STREAM);
        pair.runUntilIdle();
        service.call.sendHeaders(new Metadata());
        service.call.sendMessage(pseudoRandomBytes(10));
        service.call.close(Status.OK, new Metadata());
        pair.runUntilIdle();
        assertNull(call.status);

        call.call.cancel("enough", null);
        pair.runUntilIdle();
        assertEquals(Status.Code.CANCELLED, call.status.getCode());
        assertEquals(List.of(), call.messages);
    }

    @Test
    void callRefusedBeforeSettingsIsMarkedNotProcessed() {
        var pair =
                newConnectionPair(
                        GrpcServerSettings.DEFAULTS.withMaxConcurrentStreams(1),
                        GrpcClientSettings.DEFAULTS);
        pair.startCall(STREAM);
        var secondCall = pair.startCall(ECHO).sendUnaryRequest(pseudoRandomBytes(10));
        pair.runUntilIdle();
        assertEquals(Status.Code.UNAVAILABLE, secondCall.status.getCode());
        assertTrue(NotProcessedException.isCauseOf(secondCall.status));
    }

    @Test
    void clientReceivesStatusDescriptionAndTrailers() {
        var pair = newConnectionPair();
        Metadata metadata = new Metadata();
        metadata.put(TEXT_KEY, "value");
        metadata.put(BINARY_KEY, new byte[] {0, 1, (byte) 0xff});
        var method =
                FAIL.toBuilder(FAIL.getRequestMarshaller(), FAIL.getResponseMarshaller())
                        .setFullMethodName("t.F/Fail")
                        .build();
        var call =
                pair.startCall(method, CallOptions.DEFAULT, metadata)
                        .sendUnaryRequest(pseudoRandomBytes(3));
        pair.runUntilIdle();
        assertEquals(Status.Code.NOT_FOUND, call.status.getCode());
        assertEquals("\u00e9t\u00e9 100% \n two", call.status.getDescription());
        assertEquals("value", call.trailers.get(TEXT_KEY));
        assertArrayEquals(new byte[] {0, 1, (byte) 0xff}, call.trailers.get(BINARY_KEY));
        assertTrue(call.messages.isEmpty());
    }

    @Test
    void unknownMethodIsUnimplemented() {
        var pair = newConnectionPair();
        var call = pair.startCall(UNKNOWN_METHOD).sendUnaryRequest(pseudoRandomBytes(3));
        pair.runUntilIdle();
        assertEquals(Status.Code.UNIMPLEMENTED, call.status.getCode());
    }

    @Test
    void bidiStreamExchangesMessagesUntilClosed() {
        var pair = newConnectionPair();
        var call = pair.startCall(STREAM);
        call.call.request(10);
        pair.runUntilIdle();
        service.call.request(10);
        service.call.sendHeaders(new Metadata());
        for (int i = 1; i <= 3; i++) {
            call.call.sendMessage(pseudoRandomBytes(i));
            service.call.sendMessage(pseudoRandomBytes(100 + i));
            pair.runUntilIdle();
        }
        call.call.halfClose();
        pair.runUntilIdle();
        service.call.close(Status.OK, new Metadata());
        pair.runUntilIdle();
        assertTrue(call.status.isOk());
        assertEquals(3, call.messages.size());
        assertEquals(
                List.of(
                        "start",
                        "ready",
                        "message 1",
                        "message 2",
                        "message 3",
                        "halfClose",
                        "complete"),
                service.events);
    }

    @Test
    void statusIsDeliveredAfterUnrequestedMessages() {
        var pair = newConnectionPair();
        var call = pair.startCall(STREAM);
        pair.runUntilIdle();
        service.call.sendHeaders(new Metadata());
        service.call.sendMessage(pseudoRandomBytes(1));
        service.call.sendMessage(pseudoRandomBytes(2));
        service.call.close(Status.OK, new Metadata());
        pair.runUntilIdle();
        assertTrue(call.messages.isEmpty());
        assertNull(call.status);
        call.call.request(1);
        pair.runUntilIdle();
        assertEquals(1, call.messages.size());
        assertNull(call.status);
        call.call.request(5);
        pair.runUntilIdle();
        assertEquals(2, call.messages.size());
        assertTrue(call.status.isOk());
    }

    @Test
    void slowReaderBlocksOnlyItsOwnStream() {
        var clientSettings = GrpcClientSettings.DEFAULTS.withWindows(65_535, 65_535);
        var pair = newConnectionPair(GrpcServerSettings.DEFAULTS, clientSettings);
        var slowCall = pair.startCall(STREAM);
        pair.runUntilIdle();
        service.call.sendHeaders(new Metadata());
        for (int i = 0; i < 10; i++) {
            service.call.sendMessage(pseudoRandomBytes(20_000));
            pair.runUntilIdle();
        }
        assertFalse(service.call.isReady());
        var fastCall = pair.startCall(ECHO).sendUnaryRequest(pseudoRandomBytes(50_000));
        pair.runUntilIdle();
        assertTrue(fastCall.status.isOk());
        slowCall.call.request(10);
        pair.runUntilIdle();
        assertEquals(10, slowCall.messages.size());
        assertTrue(service.call.isReady());
    }

    @Test
    void cancelReachesTheServer() {
        var pair = newConnectionPair();
        var call = pair.startCall(STREAM);
        pair.runUntilIdle();
        call.call.cancel("enough", null);
        pair.runUntilIdle();
        assertEquals(Status.Code.CANCELLED, call.status.getCode());
        assertEquals("enough", call.status.getDescription());
        assertEquals("cancel", service.events.getLast());
        assertEquals(0, pair.serverConnection.activeCallCount());
    }

    @Test
    void deadlineEndsTheCallOnBothSides() {
        var pair = newConnectionPair();
        var options =
                CallOptions.DEFAULT.withDeadline(
                        io.grpc.Deadline.after(2, TimeUnit.SECONDS, pair.scheduler.ticker()));
        var call = pair.startCall(STREAM, options, new Metadata());
        pair.runUntilIdle();
        pair.advanceTime(1, TimeUnit.SECONDS);
        assertNull(call.status);
        pair.advanceTime(1500, TimeUnit.MILLISECONDS);
        assertEquals(Status.Code.DEADLINE_EXCEEDED, call.status.getCode());
        assertEquals("context deadline exceeded", call.status.getDescription());
        assertEquals("cancel", service.events.getLast());
    }

    @Test
    void expiredDeadlineSendsNothing() {
        var pair = newConnectionPair();
        pair.clientConnection.flush();
        pair.runUntilIdle();
        int initialWriteCount = pair.toServer.writeCount;
        var options =
                CallOptions.DEFAULT.withDeadline(
                        io.grpc.Deadline.after(-1, TimeUnit.SECONDS, pair.scheduler.ticker()));
        var call =
                pair.startCall(ECHO, options, new Metadata())
                        .sendUnaryRequest(pseudoRandomBytes(1));
        pair.runUntilIdle();
        assertEquals(Status.Code.DEADLINE_EXCEEDED, call.status.getCode());
        assertEquals(initialWriteCount, pair.toServer.writeCount);
    }

    @Test
    void timeoutsAreWrittenInTheFinestUnitThatFits() {
        assertEquals("1n", GrpcTimeout.format(0));
        assertEquals("99999999n", GrpcTimeout.format(99_999_999));
        assertEquals("100000u", GrpcTimeout.format(100_000_000));
        assertEquals("5000000u", GrpcTimeout.format(5_000_000_000L));
        for (long nanos : new long[] {1, 123_456_789, 86_400_000_000_000L, Long.MAX_VALUE}) {
            long parsedNanos = GrpcTimeout.parse(GrpcTimeout.format(nanos)).orElseThrow();
            assertTrue(parsedNanos >= nanos, () -> nanos + " became " + parsedNanos);
            assertTrue(parsedNanos - nanos <= nanos / 1000, () -> nanos + " became " + parsedNanos);
        }
    }

    /** Returns an established connection that allows one stream at a time. */
    private ConnectionPair newPairWithStreamIds(int remainingIds) throws Exception {
        var pair =
                newConnectionPair(
                        GrpcServerSettings.DEFAULTS.withMaxConcurrentStreams(1),
                        GrpcClientSettings.DEFAULTS);
        pair.clientConnection.flush();
        pair.runUntilIdle();
        var nextStreamId = Http2Writer.class.getDeclaredField("nextStreamId");
        nextStreamId.setAccessible(true);
        nextStreamId.setInt(
                pair.clientConnection.writer(), Integer.MAX_VALUE - 2 * (remainingIds - 1));
        return pair;
    }

    @Test
    void connectionClosesAfterTheCallWithTheLastStreamId() throws Exception {
        var pair = newPairWithStreamIds(1);
        var lastCall = pair.startCall(ECHO).sendUnaryRequest(pseudoRandomBytes(1));
        assertFalse(pair.clientConnection.isUsable());
        pair.runUntilIdle();
        assertTrue(lastCall.status.isOk());
        assertEquals(
                List.of("established", "goingAway", "closed UNAVAILABLE"),
                pair.clientConnectionEvents);
        assertTrue(pair.toServer.closed);
    }

    @Test
    void queuedCallIsMarkedNotProcessedWhenStreamIdsRunOut() throws Exception {
        var pair = newPairWithStreamIds(2);
        pair.startCall(ECHO).sendUnaryRequest(pseudoRandomBytes(1));
        var lastCall = pair.startCall(STREAM);
        var queuedCall = pair.startCall(ECHO).sendUnaryRequest(pseudoRandomBytes(1));
        pair.runUntilIdle();
        assertTrue(NotProcessedException.isCauseOf(queuedCall.status));
        assertNull(lastCall.status);
        assertFalse(pair.toServer.closed);

        service.call.close(Status.OK, new Metadata());
        pair.runUntilIdle();
        assertTrue(lastCall.status.isOk());
        assertTrue(pair.toServer.closed);
    }

    @Test
    void queuedCallIsMarkedNotProcessedOnShutdown() throws Exception {
        var pair = newPairWithStreamIds(100);
        var activeCall = pair.startCall(ECHO).sendUnaryRequest(pseudoRandomBytes(1));
        var queuedCall = pair.startCall(ECHO).sendUnaryRequest(pseudoRandomBytes(1));
        pair.clientConnection.shutdown();
        pair.runUntilIdle();
        assertTrue(activeCall.status.isOk());
        assertTrue(NotProcessedException.isCauseOf(queuedCall.status));
        assertTrue(pair.toServer.closed);
    }

    @Test
    void gracefulServerStopCompletesActiveCallsAndRejectsNewOnes() {
        var pair = newConnectionPair();
        var activeCall = pair.startCall(STREAM);
        activeCall.call.request(5);
        pair.runUntilIdle();
        pair.server.stop(Duration.ofSeconds(60));
        pair.runUntilIdle();
        assertEquals(List.of("established", "goingAway"), pair.clientConnectionEvents);
        assertFalse(pair.clientConnection.isUsable());
        var lateCall = pair.startCall(ECHO).sendUnaryRequest(pseudoRandomBytes(1));
        pair.runUntilIdle();
        assertEquals(Status.Code.UNAVAILABLE, lateCall.status.getCode());
        assertTrue(NotProcessedException.isCauseOf(lateCall.status));
        service.call.sendHeaders(new Metadata());
        service.call.sendMessage(pseudoRandomBytes(7));
        service.call.close(Status.OK, new Metadata());
        pair.runUntilIdle();
        assertTrue(activeCall.status.isOk());
        assertEquals("closed UNAVAILABLE", pair.clientConnectionEvents.getLast());
        assertTrue(pair.toServer.closed);
    }

    @Test
    void disconnectFailsActiveCallsWithUnknownOutcome() {
        var pair = newConnectionPair();
        var call = pair.startCall(STREAM);
        pair.runUntilIdle();
        pair.clientConnection.disconnected("connection lost");
        pair.runUntilIdle();
        assertEquals(Status.Code.UNAVAILABLE, call.status.getCode());
        assertEquals("connection lost", call.status.getDescription());
        assertFalse(NotProcessedException.isCauseOf(call.status));
        var lateCall = pair.startCall(ECHO).sendUnaryRequest(pseudoRandomBytes(1));
        pair.runUntilIdle();
        assertTrue(NotProcessedException.isCauseOf(lateCall.status));
    }

    @Test
    void oversizedRequestAndResponseFailWithResourceExhausted() {
        var clientSettings = GrpcClientSettings.DEFAULTS.withMaxMessageBytes(1000, 2000);
        var pair = newConnectionPair(GrpcServerSettings.DEFAULTS, clientSettings);
        var oversizedRequestCall = pair.startCall(ECHO).sendUnaryRequest(pseudoRandomBytes(2001));
        pair.runUntilIdle();
        assertEquals(Status.Code.RESOURCE_EXHAUSTED, oversizedRequestCall.status.getCode());
        assertEquals(
                "trying to send message larger than max (2001 vs. 2000)",
                oversizedRequestCall.status.getDescription());
        var oversizedResponseCall = pair.startCall(ECHO).sendUnaryRequest(pseudoRandomBytes(1001));
        pair.runUntilIdle();
        assertEquals(Status.Code.RESOURCE_EXHAUSTED, oversizedResponseCall.status.getCode());
        assertEquals(
                "grpc: received message larger than max (1001 vs. 1000)",
                oversizedResponseCall.status.getDescription());
        var callWithinLimits = pair.startCall(ECHO).sendUnaryRequest(pseudoRandomBytes(1000));
        pair.runUntilIdle();
        assertTrue(callWithinLimits.status.isOk());
    }

    @Test
    void supportsCompressedRequestsAndResponses() {
        var pair = newConnectionPair();
        byte[] text = "abc".repeat(10_000).getBytes(StandardCharsets.US_ASCII);
        var options = CallOptions.DEFAULT.withCompression("gzip");
        var call = pair.startCall(ECHO, options, new Metadata()).sendUnaryRequest(text);
        pair.runUntilIdle();
        assertTrue(call.status.isOk(), () -> call.status.toString());
        assertArrayEquals(text, call.messages.getFirst());
        var streamingCall = pair.startCall(STREAM, options, new Metadata());
        streamingCall.call.request(2);
        pair.runUntilIdle();
        service.call.setCompression("gzip");
        service.call.sendHeaders(new Metadata());
        service.call.sendMessage(text);
        pair.runUntilIdle();
        assertArrayEquals(text, streamingCall.messages.getFirst());
    }

    @Test
    void keepAliveDetectsUnresponsiveServer() {
        var clientSettings =
                GrpcClientSettings.DEFAULTS.withKeepAlive(
                        Duration.ofSeconds(10), Duration.ofSeconds(3), false);
        var pair = newConnectionPair(GrpcServerSettings.DEFAULTS, clientSettings);
        var call = pair.startCall(STREAM);
        pair.runUntilIdle();
        // The PING is acknowledged, so the call stays open.
        pair.advanceTime(10, TimeUnit.SECONDS);
        pair.advanceTime(4, TimeUnit.SECONDS);
        assertNull(call.status);
        // No bytes are transferred, so the PING is not acknowledged.
        pair.scheduler.advanceTime(20, TimeUnit.SECONDS);
        pair.runUntilIdle();
        assertEquals(Status.Code.UNAVAILABLE, call.status.getCode());
        assertEquals(
                "keepalive ping failed to receive ACK within timeout",
                call.status.getDescription());
    }

    /** All three can park a virtual thread, which keeps its carrier on Java 21 under a monitor. */
    @Test
    void socketExecutorAndSchedulerAreCalledWithoutMonitors() {
        var clientSettings =
                GrpcClientSettings.DEFAULTS.withKeepAlive(
                        Duration.ofSeconds(10), Duration.ofSeconds(3), false);
        var pair = newConnectionPair(GrpcServerSettings.DEFAULTS, clientSettings);
        List<String> monitors = new ArrayList<>();
        pair.onClientTask = () -> monitors.addAll(heldMonitors());
        pair.toServer.onWrite = pair.onClientTask;

        var deadline = Deadline.after(1, TimeUnit.SECONDS, pair.scheduler.ticker());
        var expired =
                pair.startCall(STREAM, CallOptions.DEFAULT.withDeadline(deadline), new Metadata());
        var large = pair.startCall(ECHO).sendUnaryRequest(pseudoRandomBytes(1 << 20));
        var cancelled = pair.startCall(STREAM);
        pair.runUntilIdle();
        pair.advanceTime(10, TimeUnit.SECONDS);
        pair.advanceTime(4, TimeUnit.SECONDS);
        cancelled.call.cancel("test", null);
        pair.clientConnection.shutdown();
        pair.runUntilIdle();

        assertEquals(Status.Code.DEADLINE_EXCEEDED, expired.status.getCode());
        assertEquals(Status.Code.OK, large.status.getCode());
        assertEquals(Status.Code.CANCELLED, cancelled.status.getCode());
        assertEquals(List.of(), monitors);
    }

    /** Returns the methods that have locked the monitors of the current thread. */
    private static List<String> heldMonitors() {
        long[] threadIds = {Thread.currentThread().threadId()};
        var thread = ManagementFactory.getThreadMXBean().getThreadInfo(threadIds, true, false)[0];
        return Stream.of(thread.getLockedMonitors())
                .map(monitor -> String.valueOf(monitor.getLockedStackFrame()))
                .toList();
    }

    /** The server freezes after the given time. The call starts then, or was open before. */
    @ParameterizedTest
    @CsvSource({"0,true", "9,true", "10,true", "21,true", "11,false", "25,false"})
    void frozenServerIsDetectedWithinIntervalPlusTimeout(int seconds, boolean callWasOpen) {
        var clientSettings =
                GrpcClientSettings.DEFAULTS.withKeepAlive(
                        Duration.ofSeconds(10), Duration.ofSeconds(3), false);
        var pair = newConnectionPair(GrpcServerSettings.DEFAULTS, clientSettings);
        var earlyCall = callWasOpen ? pair.startCall(STREAM) : null;
        pair.runUntilIdle();
        for (int i = 0; i < seconds; i++) pair.advanceTime(1, TimeUnit.SECONDS);
        var call = callWasOpen ? earlyCall : pair.startCall(STREAM);

        // A connection that was idle is probed a second after the call starts.
        for (int i = 0; i < (callWasOpen ? 13 : 4); i++) {
            pair.scheduler.advanceTime(1, TimeUnit.SECONDS);
        }
        pair.runUntilIdle();

        assertEquals(Status.Code.UNAVAILABLE, call.status.getCode());
    }

    @Test
    void noPingIsSentWithoutCalls() {
        var clientSettings =
                GrpcClientSettings.DEFAULTS.withKeepAlive(
                        Duration.ofSeconds(10), Duration.ofSeconds(3), false);
        var pair = newConnectionPair(GrpcServerSettings.DEFAULTS, clientSettings);
        pair.startCall(ECHO).sendUnaryRequest(pseudoRandomBytes(1));
        pair.runUntilIdle();
        int initialWriteCount = pair.toServer.writeCount;
        pair.advanceTime(300, TimeUnit.SECONDS);
        assertEquals(initialWriteCount, pair.toServer.writeCount);
        assertTrue(pair.clientConnection.isUsable());
    }

    @Test
    void listenerExceptionCancelsOnlyItsCall() {
        var pair = newConnectionPair();
        var call = pair.clientConnection.newCall(ECHO, CallOptions.DEFAULT);
        List<Status> statuses = new ArrayList<>();
        call.start(
                new io.grpc.ClientCall.Listener<byte[]>() {
                    @Override
                    public void onMessage(byte[] message) {
                        throw new IllegalStateException("no");
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        statuses.add(status);
                    }
                },
                new Metadata());
        call.request(2);
        call.sendMessage(pseudoRandomBytes(1));
        call.halfClose();
        pair.runUntilIdle();
        assertEquals(1, statuses.size());
        assertEquals(Status.Code.CANCELLED, statuses.getFirst().getCode());
        var nextCall = pair.startCall(ECHO).sendUnaryRequest(pseudoRandomBytes(1));
        pair.runUntilIdle();
        assertTrue(nextCall.status.isOk());
    }

    @Test
    void protocolErrorClosesConnection() {
        var pair = newConnectionPair();
        var call = pair.startCall(STREAM);
        pair.runUntilIdle();
        byte[] dataFrame = new byte[Http2Frames.HEADER_BYTES + 1];
        Http2Frames.putHeader(dataFrame, 0, 1, Http2Frames.DATA, 0, 0);
        pair.clientConnection.receive(dataFrame, 0, dataFrame.length);
        pair.runUntilIdle();
        assertEquals(Status.Code.UNAVAILABLE, call.status.getCode());
        assertTrue(call.status.getDescription().contains("PROTOCOL_ERROR"));
        assertTrue(pair.toServer.closed);
    }

    @Test
    void randomWorkloadDeliversAllResponses() {
        Random random = new Random(seed);
        var pair =
                newConnectionPair(
                        GrpcServerSettings.DEFAULTS.withMaxConcurrentStreams(
                                1 + random.nextInt(20)),
                        GrpcClientSettings.DEFAULTS.withWindows(
                                65_535 + random.nextInt(100_000), 65_535));
        pair.clientConnection.flush();
        pair.runUntilIdle();
        List<ConnectionPair.RecordingCall> echoCalls = new ArrayList<>();
        List<Integer> sizes = new ArrayList<>();
        for (int i = 0; i < 300; i++) {
            int size = random.nextInt(100_000);
            var call = pair.startCall(ECHO).sendUnaryRequest(pseudoRandomBytes(size));
            if (random.nextInt(10) == 0) {
                call.call.cancel("cancelled by the test", null);
            } else {
                echoCalls.add(call);
                sizes.add(size);
            }
            if (random.nextInt(5) == 0) {
                pair.runUntilIdle();
            }
        }
        pair.runUntilIdle();
        for (int i = 0; i < echoCalls.size(); i++) {
            var call = echoCalls.get(i);
            assertTrue(call.status != null && call.status.isOk(), () -> "seed " + seed);
            assertArrayEquals(pseudoRandomBytes(sizes.get(i)), call.messages.getFirst());
        }
        assertEquals(0, pair.clientConnection.activeCallCount());
        assertEquals(0, pair.serverConnection.activeCallCount());
    }
}
