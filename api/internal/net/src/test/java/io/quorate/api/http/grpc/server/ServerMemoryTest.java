package io.quorate.api.http.grpc.server;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.lang.Thread.State.TIMED_WAITING;
import static java.lang.Thread.State.WAITING;

import io.grpc.Attributes;
import io.grpc.Codec;
import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.api.http.HttpHandler;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.grpc.GrpcMessageCodec;
import io.quorate.api.http.http2.frame.Http2ErrorCode;
import io.quorate.api.http.http2.frame.Http2Frames;
import io.quorate.api.http.memory.ConnectionMemory;
import io.quorate.api.http.memory.ServerMemory;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Tests the limits that apply across connections, with a connections pool of about 900 kB. */
@Timeout(60)
final class ServerMemoryTest {
    private static final int WINDOW_BYTES = 65_535;
    private static final String DOWNLOAD = "/t.D/Download";
    private static final String OVERLOADED = "8 etcdserver: too many requests";

    private volatile boolean essentialResponses;
    private final MemoryBudget budget = MemoryBudget.ofHeap(4 << 20);
    private final ServerMemory memory =
            new ServerMemory(
                    budget,
                    new ServerMemory.RequestClassifier() {
                        @Override
                        public boolean isLongLived(String target) {
                            return target.equals(TestService.STREAM);
                        }

                        @Override
                        public boolean isEssential(String target) {
                            return target.equals(DOWNLOAD);
                        }

                        @Override
                        public boolean hasEssentialResponses(MethodDescriptor<?, ?> method) {
                            return essentialResponses;
                        }

                        /** The first byte stands for the number of fields, in thousands. */
                        @Override
                        public long parsedBytes(MethodDescriptor<?, ?> method, byte[] message) {
                            return message.length + message[0] * 100_000L;
                        }
                    });
    private final TestService service = new TestService();
    private final List<RawHttp2Client> clients = new ArrayList<>();
    private ServerCall<byte[], InputStream> download;

    @AfterEach
    void disconnectingReleasesAllMemory() {
        for (RawHttp2Client client : clients) {
            client.connection.disconnected();
            client.runTasks();
            client.scheduler.shutdownNow();
        }
        budget.pools().forEach(pool -> assertEquals(0, pool.usedBytes(), pool.name()));
    }

    @Test
    void longLivedStreamsLeaveRoomForShortCalls() {
        RawHttp2Client watcher = connect();
        for (int stream = 1; stream < 2000; stream += 2) {
            watcher.headers(stream, TestService.STREAM);
        }
        watcher.send();
        assertEquals(OVERLOADED, lastStatus(watcher));
        assertTrue(budget.connections().usedBytes() <= budget.connections().capacityBytes());

        RawHttp2Client other = connect();
        other.headers(1, TestService.STREAM).send();
        assertEquals(OVERLOADED, lastStatus(other));
        other.headers(3, TestService.ECHO).data(3, message(10), true).send();
        assertEquals("0 ", lastStatus(other));
    }

    @Test
    void essentialCallsAreAdmittedWhenOthersAreRejected() {
        RawHttp2Client attacker = connect();
        for (int stream = 1; stream < 1000; stream += 2) {
            attacker.headers(stream, TestService.ECHO).send();
        }

        RawHttp2Client operator = connect();
        operator.headers(1, TestService.ECHO).send();
        assertEquals(OVERLOADED, lastStatus(operator));
        operator.headers(3, DOWNLOAD).data(3, message(1), true).send();
        download.close(Status.NOT_FOUND, new Metadata());
        assertEquals("5 ", lastStatus(operator));
    }

    @Test
    void unreadInputOfAllConnectionsIsBounded() {
        for (int i = 0; i < 40; i++) {
            sendData(
                    connect().headers(1, TestService.ECHO),
                    Arrays.copyOf(message(1 << 20), 60_000));
            assertTrue(
                    budget.connections().usedBytes() < budget.connections().capacityBytes() * 1.2);
        }
        assertEquals(OVERLOADED, lastStatus(clients.getLast()));
    }

    @Test
    void stalledUploadLosesItsReservationOnlyWhenAnotherWaits() {
        byte[] start = Arrays.copyOf(message(100_000), 100);
        RawHttp2Client stalled = connect();
        sendData(stalled.headers(1, TestService.ECHO), start);
        assertTrue(hasFrame(stalled, Http2Frames.WINDOW_UPDATE));
        passSeconds(stalled, 2);
        assertEquals(1, stalled.connection.activeCallCount());

        RawHttp2Client waiting = connect();
        sendData(waiting.headers(1, TestService.ECHO), start);
        assertFalse(hasFrame(waiting, Http2Frames.WINDOW_UPDATE));
        passSeconds(stalled, 3);

        assertEquals(OVERLOADED, lastStatus(stalled));
        waiting.runTasks();
        assertTrue(hasFrame(waiting, Http2Frames.WINDOW_UPDATE));
        passSeconds(waiting, 299);
        assertEquals(1, waiting.connection.activeCallCount());
        passSeconds(waiting, 1);
        assertEquals(OVERLOADED, lastStatus(waiting));
    }

    @Test
    void uploadDoesNotWaitForTheStalledBacklogOfAnotherConnection() {
        // Each of these messages needs the whole requests pool.
        byte[] start = Arrays.copyOf(message(100_000), 100);
        RawHttp2Client stalled = connect();
        for (int stream = 1; stream < 40; stream += 2) {
            stalled.headers(stream, TestService.ECHO).data(stream, start, false).send();
        }
        RawHttp2Client other = connect();
        sendData(other.headers(1, TestService.ECHO), Arrays.copyOf(message(50_000), 100));
        assertFalse(hasFrame(other, Http2Frames.WINDOW_UPDATE));

        passSeconds(stalled, 5);
        other.runTasks();
        assertTrue(hasFrame(other, Http2Frames.WINDOW_UPDATE));
        assertEquals(19, budget.requests().waiterCount());
    }

    @Test
    void withoutAuthOnlyACompleteMessageAuthenticatesItsConnection() {
        RawHttp2Client client = connectUnauthenticated(memory);
        byte[] message = message(10);
        client.headers(1, TestService.ECHO).data(1, Arrays.copyOf(message, 9), false).send();
        assertFalse(client.connection.memory().isAuthenticated());

        client.data(1, Arrays.copyOfRange(message, 9, message.length), true).send();
        assertTrue(client.connection.memory().isAuthenticated());
    }

    @Test
    void withAuthOnlyAValidTokenAuthenticatesItsConnection() {
        var authenticator =
                new ServerMemory.Authenticator() {
                    @Override
                    public boolean isEnabled() {
                        return true;
                    }

                    @Override
                    public CompletableFuture<Boolean> verify(HttpRequest head) {
                        return CompletableFuture.completedFuture(
                                head.header("token").equals("valid"));
                    }
                };
        RawHttp2Client client =
                connectUnauthenticated(
                        new ServerMemory(budget, memory.classifier(), authenticator, () -> 0));
        ConnectionMemory account = client.connection.memory();
        for (String token : List.of("forged", "valid")) {
            int stream = token.equals("valid") ? 3 : 1;
            client.headers(stream, TestService.ECHO, "token", token);
            client.data(stream, message(10), true).send();
            // A request stays charged until its token has been verified.
            account.awaitReleased();
            assertEquals(token.equals("valid"), account.isAuthenticated());
        }
    }

    private RawHttp2Client connectUnauthenticated(ServerMemory serverMemory) {
        ConnectionMemory account = new ConnectionMemory(serverMemory);
        account.markUnauthenticated(0, this, () -> {});
        var client =
                new RawHttp2Client(
                        GrpcServerSettings.DEFAULTS.withMemory(serverMemory),
                        Attributes.newBuilder().set(ConnectionMemory.KEY, account).build(),
                        HttpHandler.NONE,
                        service.definition());
        clients.add(client);
        client.bytes(Http2Frames.preface()).bytes(Http2Frames.settings()).send();
        return client;
    }

    @Test
    void messageWithTooManyFieldsIsNotParsed() {
        RawHttp2Client client = connect();
        client.headers(1, TestService.ECHO)
                .data(1, RawHttp2Client.lengthPrefixed(new byte[] {3}), true)
                .send();
        assertTrue(lastStatus(client).startsWith("8 grpc: received message has too many fields"));
        assertEquals(List.of("complete"), service.events);
    }

    @Test
    void compressedMessageIsReservedAtItsDecompressedSize() {
        var marshaller = TestService.method("Echo", MethodType.UNARY).getRequestMarshaller();
        byte[] compressed = GrpcMessageCodec.frame(marshaller, new byte[50_000], new Codec.Gzip());
        connect().headers(1, DOWNLOAD, "grpc-encoding", "gzip").data(1, compressed, true).send();
        assertEquals(150_000, budget.requests().usedBytes());
    }

    @Test
    void largeResponseArrivesIntactAlthoughItExceedsThePool() {
        RawHttp2Client client = startDownload(true);
        LazyMessage response = new LazyMessage(3_000_000, Integer.MAX_VALUE);
        download.sendMessage(response);
        download.close(Status.OK, new Metadata());

        ByteArrayOutputStream received = new ByteArrayOutputStream();
        List<RawHttp2Client.Frame> frames = client.takeFrames();
        frames.stream()
                .filter(frame -> frame.type() == Http2Frames.DATA)
                .forEach(frame -> received.writeBytes(frame.payload()));
        byte[] expected = new byte[3_000_000];
        for (int i = 0; i < expected.length; i++) expected[i] = (byte) (i % 251);
        assertArrayEquals(RawHttp2Client.lengthPrefixed(expected), received.toByteArray());
        assertEquals("0", RawHttp2Client.headerValue(frames.getLast().payload(), "grpc-status"));
        assertTrue(response.closed);
    }

    @Test
    void failureInTheMiddleOfAResponseResetsTheStream() {
        RawHttp2Client client = startDownload(true);
        LazyMessage response = new LazyMessage(3_000_000, 100_000);
        download.sendMessage(response);
        download.close(Status.OK, new Metadata());
        client.runTasks();

        assertReset(client);
        assertTrue(response.closed);
    }

    @Test
    void stalledReaderIsResetAndUnblocksItsSender() throws InterruptedException {
        RawHttp2Client client = startDownload(false);
        LazyMessage response = new LazyMessage(3_000_000, Integer.MAX_VALUE);
        Thread sender = Thread.ofPlatform().start(() -> download.sendMessage(response));
        Wait.until(() -> sender.getState() == WAITING && response.position >= WINDOW_BYTES);
        passSeconds(client, 301);
        sender.join();
        client.runTasks();

        assertReset(client);
        assertTrue(response.position < 3 * WINDOW_BYTES, "read " + response.position);
        assertTrue(response.closed);
    }

    @Test
    void unreadResponsesOfAllConnectionsAreBounded() {
        for (int i = 0; i < 40; i++) {
            RawHttp2Client client = connect();
            client.bytes(Http2Frames.settings(Http2Frames.SETTING_INITIAL_WINDOW_SIZE, 0));
            client.headers(1, DOWNLOAD).data(1, message(1), true).send();
            download.sendHeaders(new Metadata());
            download.sendMessage(new ByteArrayInputStream(new byte[60_000]));
            download.close(Status.OK, new Metadata());
            client.runTasks();
            assertTrue(
                    budget.connections().usedBytes() < budget.connections().capacityBytes() * 1.2);
        }
        assertReset(clients.getLast());
    }

    @Test
    void responseIsNotProducedUntilThereIsMemoryForIt() throws InterruptedException {
        RawHttp2Client client = startDownload(true);
        long otherBytes = 2 * budget.connections().capacityBytes();
        budget.connections().forceAcquire(otherBytes);
        LazyMessage response = new LazyMessage(60_000, Integer.MAX_VALUE);
        Thread sender = Thread.ofPlatform().start(() -> download.sendMessage(response));
        Wait.until(() -> !sender.isAlive() || sender.getState() == TIMED_WAITING);
        assertEquals(0, response.position);

        budget.connections().release(otherBytes);
        sender.join();
        download.close(Status.OK, new Metadata());

        assertEquals("0 ", lastStatus(client));
    }

    @Test
    void essentialResponseWaitsForTheReserveInsteadOfFailing() throws InterruptedException {
        essentialResponses = true;
        RawHttp2Client client = startDownload(true);
        long capacity = budget.connections().capacityBytes();
        // Ordinary requests can fill the pool up to here.
        long requestBytes = capacity / 100 * 116 - budget.connections().usedBytes();
        budget.connections().forceAcquire(requestBytes + capacity);
        InputStream response = new ResidentMessage(10_000);
        Thread sender = Thread.ofPlatform().start(() -> download.sendMessage(response));
        Wait.until(() -> !sender.isAlive() || sender.getState() == TIMED_WAITING);

        budget.connections().release(capacity);
        sender.join();
        download.close(Status.OK, new Metadata());
        budget.connections().release(requestBytes);

        assertEquals("0 ", lastStatus(client));
    }

    /** Like the stream of a generated message. */
    private static final class ResidentMessage extends ByteArrayInputStream
            implements KnownLength, Drainable {
        ResidentMessage(int bytes) {
            super(new byte[bytes]);
        }

        @Override
        public int drainTo(OutputStream target) throws IOException {
            return (int) transferTo(target);
        }
    }

    private RawHttp2Client connect() {
        var method =
                TestService.method("Download", MethodType.UNARY).toBuilder()
                        .setFullMethodName(DOWNLOAD.substring(1))
                        .build();
        var downloads =
                ServerServiceDefinition.builder("t.D")
                        .addMethod(
                                method.toBuilder(method.getRequestMarshaller(), new Unchanged())
                                        .build(),
                                (call, headers) -> {
                                    download = call;
                                    call.request(1);
                                    return new ServerCall.Listener<>() {};
                                });
        var settings =
                GrpcServerSettings.DEFAULTS
                        .withMemory(memory)
                        .withBuffers(WINDOW_BYTES, 64 << 20, WINDOW_BYTES, 64 << 20);
        clients.add(RawHttp2Client.connect(settings, service.definition(), downloads.build()));
        return clients.getLast();
    }

    private RawHttp2Client startDownload(boolean openWindows) {
        RawHttp2Client client = connect().headers(1, DOWNLOAD).data(1, message(1), true);
        if (openWindows) {
            client.bytes(Http2Frames.windowUpdate(0, 1 << 30));
            client.bytes(Http2Frames.windowUpdate(1, 1 << 30));
        }
        client.send();
        download.sendHeaders(new Metadata());
        return client;
    }

    private static byte[] message(int bytes) {
        return RawHttp2Client.lengthPrefixed(new byte[bytes]);
    }

    private static void sendData(RawHttp2Client client, byte[] bytes) {
        for (int start = 0; start < bytes.length; start += 16_384) {
            int end = Math.min(bytes.length, start + 16_384);
            client.data(1, Arrays.copyOfRange(bytes, start, end), false);
        }
        client.send();
    }

    private static void passSeconds(RawHttp2Client client, int seconds) {
        for (int i = 0; i < seconds; i++) client.advanceTime(1, TimeUnit.SECONDS);
    }

    private static boolean hasFrame(RawHttp2Client client, int type) {
        return client.takeFrames().stream().anyMatch(frame -> frame.type() == type);
    }

    private static String lastStatus(RawHttp2Client client) {
        byte[] trailers =
                client.takeFrames().stream()
                        .filter(frame -> frame.type() == Http2Frames.HEADERS)
                        .toList()
                        .getLast()
                        .payload();
        return RawHttp2Client.headerValue(trailers, "grpc-status")
                + " "
                + RawHttp2Client.headerValue(trailers, "grpc-message");
    }

    private static void assertReset(RawHttp2Client client) {
        RawHttp2Client.Frame lastFrame = client.takeFrames().getLast();
        assertEquals(Http2Frames.RST_STREAM, lastFrame.type());
        assertEquals(Http2ErrorCode.INTERNAL_ERROR, lastFrame.errorCode());
    }

    private static final class Unchanged implements MethodDescriptor.Marshaller<InputStream> {
        @Override
        public InputStream stream(InputStream value) {
            return value;
        }

        @Override
        public InputStream parse(InputStream stream) {
            return stream;
        }
    }

    /** Produces its bytes on demand, and fails at a given position. */
    private static final class LazyMessage extends InputStream implements KnownLength {
        private final int length;
        private final int failurePosition;
        private volatile int position;
        private volatile boolean closed;

        LazyMessage(int length, int failurePosition) {
            this.length = length;
            this.failurePosition = failurePosition;
        }

        @Override
        public int read() {
            int current = position;
            if (current == failurePosition) throw Status.OUT_OF_RANGE.asRuntimeException();
            if (current == length) return -1;
            position = current + 1;
            return current % 251;
        }

        @Override
        public int available() {
            return length - position;
        }

        @Override
        public void close() {
            closed = true;
        }
    }
}
