package io.quorate.api.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.CallOptions;
import io.grpc.Codec;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Status;
import io.grpc.StatusException;
import io.quorate.fuzz.FuzzTarget;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** Fuzz targets for both ends of an HTTP/2 connection, HPACK, and gRPC's framing and headers. */
class Http2FuzzTest {
    private static final int END = Frames.FLAG_END_STREAM | Frames.FLAG_END_HEADERS;
    private static final int MAX_MESSAGE = 1 << 16;
    private static final MethodDescriptor<byte[], byte[]> UNARY =
            TestService.method("Echo", MethodType.UNARY);
    private static final MethodDescriptor<byte[], byte[]> STREAM =
            TestService.method("Stream", MethodType.BIDI_STREAMING);

    /** Low limits, so that short inputs reach them. */
    private static final ConnectionSettings SETTINGS =
            ConnectionSettings.DEFAULTS
                    .withMaxMessageBytes(MAX_MESSAGE)
                    .withMaxConcurrentStreams(4)
                    .withBuffers(65_535, MAX_MESSAGE, 65_535, 64);

    private static final HttpCalls PAGES =
            new HttpCalls() {
                @Override
                public boolean serves(HttpRequest request) {
                    return !request.method().equals("PUT");
                }

                @Override
                public HttpCall open(HttpRequest request, HttpReply reply) {
                    var head = new ReplyHead(200, HeaderFields.of());
                    return HttpCall.answered(() -> reply.send(head, new byte[100]));
                }
            };

    /** The frames after the preface. Nothing may stay allocated once the client has gone. */
    @FuzzTarget
    void server(byte[] input) {
        TestClient client = TestClient.connected(SETTINGS, PAGES, new TestService().definition());
        try {
            int step = readSize(input);
            for (int at = 0; at < input.length; at += step) {
                client.bytes(Arrays.copyOfRange(input, at, Math.min(input.length, at + step)));
                client.send();
                client.pass(1, TimeUnit.MILLISECONDS);
            }
            client.pass(1, TimeUnit.MINUTES);
            client.connection.disconnected();
            client.runTasks();
            for (TestClient.Frame frame : client.frames()) {
                // The response to an exception that was caught and logged.
                String text = new String(frame.payload(), StandardCharsets.ISO_8859_1);
                boolean trailers = frame.type() == Frames.HEADERS;
                assertTrue(!trailers || !text.endsWith("Application error processing RPC"));
            }
            assertEquals(0, client.connection.openCalls());
            assertEquals(0, client.connection.heldBytes());
            assertEquals(0, client.connection.outbound().pendingBytes());
            assertEquals(0, client.server.connections());
        } finally {
            client.time.shutdownNow();
        }
    }

    static List<byte[]> serverSeeds() {
        byte[] echo = TestClient.requestBlock(TestService.ECHO, "a-bin", "AQ,Ag", "b", "c");
        byte[] gzip = TestClient.requestBlock(TestService.ECHO, "grpc-encoding", "gzip");
        byte[] timed = TestClient.requestBlock(TestService.ECHO, "grpc-timeout", "5m");
        byte[] page = new HeaderBlock().post(false, "a", "/p?q").add("content-length", "3").build();
        byte[] message = TestClient.message(new byte[80]);
        return List.of(
                join(frame(Frames.HEADERS, 4, 1, echo), frame(Frames.DATA, 1, 1, message)),
                join(frame(Frames.HEADERS, 4, 1, gzip), frame(Frames.DATA, 1, 1, compressed())),
                join(
                        Frames.settings(Frames.SETTING_INITIAL_WINDOW_SIZE, 0),
                        frame(Frames.HEADERS, 4, 1, timed),
                        frame(Frames.DATA, 1, 1, message),
                        Frames.windowUpdate(1, 9),
                        Frames.windowUpdate(0, 9)),
                join(
                        frame(Frames.HEADERS, 0, 3, page),
                        frame(Frames.CONTINUATION, 4, 3, new byte[0]),
                        frame(Frames.DATA, Frames.FLAG_PADDED, 3, new byte[] {1, 7, 7, 7, 0}),
                        frame(Frames.HEADERS, END, 3, new HeaderBlock().add("t", "v").build())),
                join(
                        frame(Frames.HEADERS, 4, 1, TestClient.requestBlock(TestService.STREAM)),
                        frame(Frames.PRIORITY, 0, 1, new byte[5]),
                        Frames.ping(false, 1),
                        Frames.resetStream(1, ErrorCode.CANCEL),
                        Frames.goAway(0, ErrorCode.NO_ERROR, "bye")));
    }

    /** What a server sends to a client with a unary and a streaming call. Both must end. */
    @FuzzTarget
    void client(byte[] input) {
        ManualTime time = new ManualTime();
        ArrayDeque<Runnable> tasks = new ArrayDeque<>();
        var connection =
                new GrpcClientConnection(
                        new ConnectionPair.Pipe(),
                        ClientSettings.DEFAULTS.withMaxMessageBytes(MAX_MESSAGE, MAX_MESSAGE),
                        "test:1",
                        false,
                        tasks::add,
                        time,
                        time.ticker(),
                        new GrpcClientConnection.Events() {});
        try {
            List<ConnectionPair.Call> calls = new ArrayList<>();
            for (var method : List.of(UNARY, STREAM)) {
                var call = connection.newCall(method, CallOptions.DEFAULT);
                calls.add(new ConnectionPair.Call(call, new Metadata()));
                call.request(Integer.MAX_VALUE);
            }
            calls.getFirst().unary(new byte[10]);
            int step = readSize(input);
            for (int at = 0; at < input.length; at += step) {
                connection.receive(input, at, Math.min(step, input.length - at));
                connection.readPaused();
                while (!tasks.isEmpty()) tasks.poll().run();
            }
            connection.disconnected("closed");
            while (!tasks.isEmpty()) tasks.poll().run();
            for (ConnectionPair.Call call : calls) {
                assertNotNull(call.status, "the call did not end");
                // The status for an exception that was caught.
                String description = String.valueOf(call.status.getDescription());
                assertTrue(
                        call.status.getCause() == null || !description.contains("parser failed"));
            }
            assertEquals(0, connection.openCalls());
        } finally {
            time.shutdownNow();
        }
    }

    static List<byte[]> clientSeeds() {
        byte[] settings = Frames.settings(3, 100, 4, 1000, 5, 20_000);
        byte[] ok = CallHeaders.trailers(Status.OK, new Metadata(), true);
        byte[] failed =
                CallHeaders.trailers(Status.ABORTED.withDescription("é%"), new Metadata(), false);
        return List.of(
                join(
                        settings,
                        frame(Frames.HEADERS, 4, 1, CallHeaders.plainResponse()),
                        frame(Frames.DATA, 0, 1, TestClient.message(new byte[9])),
                        frame(Frames.HEADERS, END, 1, ok),
                        frame(Frames.HEADERS, END, 3, failed)),
                join(
                        settings,
                        frame(Frames.HEADERS, 0, 3, CallHeaders.response(new Metadata(), "gzip")),
                        frame(Frames.CONTINUATION, 4, 3, new byte[0]),
                        frame(Frames.DATA, 0, 3, compressed()),
                        Frames.windowUpdate(3, 5),
                        Frames.ping(false, 1),
                        Frames.resetStream(3, ErrorCode.REFUSED_STREAM),
                        Frames.goAway(1, ErrorCode.NO_ERROR, "bye")));
    }

    /** One block, decoded twice so that it meets its own table entries. Fields must round-trip. */
    @FuzzTarget(rejects = ConnectionException.class)
    void hpack(byte[] input) throws ConnectionException {
        HpackDecoder decoder = new HpackDecoder(4096, 8192);
        decoder.decode(input, 0, input.length);
        ReceivedHeaders headers = decoder.decode(input, 0, input.length);
        assertTrue(headers.listBytes() <= 8192);
        HeaderBlock block = new HeaderBlock();
        for (int i = 0; i < headers.size(); i++) block.add(headers.name(i), headers.value(i));
        byte[] literal = block.build();
        try {
            assertEquals(fields(headers), fields(decoder.decode(literal, 0, literal.length)));
        } catch (ConnectionException e) {
            throw new AssertionError(e);
        }
        assertNotNull(CallHeaders.status(headers));
        try {
            CallHeaders.metadata(headers);
            assertTrue(CallHeaders.timeoutNanos(headers.first("grpc-timeout")).orElse(0) >= 0);
        } catch (IllegalArgumentException e) {
            // Documented for malformed values.
        }
    }

    static List<byte[]> hpackSeeds() {
        return List.of(
                // RFC 7541, C.3.1, C.4.1 and C.6.1.
                HexFormat.of().parseHex("828684410f7777772e6578616d706c652e636f6d"),
                HexFormat.of().parseHex("3fe101828684418cf1e3c2e5f23a6ba0ab90f4ff"),
                HexFormat.of().parseHex("488264025885aec3771a4bbe"),
                TestClient.requestBlock("/a/b", "grpc-timeout", "99999999H", "k-bin", "AQ=="),
                new HeaderBlock().add("grpc-status", "3").add("grpc-message", "%C3%A9").build());
    }

    private static List<String> fields(ReceivedHeaders headers) {
        List<String> fields = new ArrayList<>();
        for (int i = 0; i < headers.size(); i++) {
            fields.addAll(List.of(headers.name(i), headers.value(i)));
        }
        return fields;
    }

    /** Length-prefixed messages. The result must not depend on how DATA frames split them. */
    @FuzzTarget
    void messages(byte[] input) throws ConnectionException {
        assertEquals(deframe(input, 100), deframe(input, 1 + input.length % 7));
    }

    static List<byte[]> messagesSeeds() {
        byte[] large = TestClient.message(new byte[700]);
        return List.of(join(TestClient.message(new byte[0]), compressed()), join(large, large));
    }

    /** A sender that obeys the window, which is small so that short messages count as large. */
    private static List<String> deframe(byte[] input, int frameBytes) throws ConnectionException {
        AtomicLong held = new AtomicLong();
        AtomicLong window = new AtomicLong(256);
        var messages =
                new InboundMessages(
                        256,
                        MAX_MESSAGE,
                        Integer.MAX_VALUE,
                        held,
                        new InboundBudget(1000),
                        window::addAndGet);
        List<String> results = new ArrayList<>();
        Optional<Status> failure = Optional.empty();
        for (int at = 0; at < input.length && failure.isEmpty(); ) {
            int count = (int) Math.min(Math.min(frameBytes, window.get()), input.length - at);
            assertNotEquals(0, count, "the sender is stalled");
            window.addAndGet(-count);
            failure = messages.data(input, at, count, count);
            at += count;
            while (messages.hasMessage()) results.add(parse(messages.poll().orElseThrow()));
        }
        failure.ifPresent(status -> results.add(status.getDescription()));
        messages.discard();
        assertEquals(0, held.get());
        return results;
    }

    private static String parse(InboundMessages.Message message) {
        try {
            var marshaller = UNARY.getRequestMarshaller();
            byte[] bytes = MessageCodec.parse(marshaller, message, new Codec.Gzip(), MAX_MESSAGE);
            return bytes.length + " bytes, hash " + Arrays.hashCode(bytes);
        } catch (StatusException e) {
            return e.getStatus().getCode().name();
        }
    }

    /** Derives the size of each read from the input, so that all splits occur. */
    private static int readSize(byte[] input) {
        return 1 + input.length % 61;
    }

    private static byte[] compressed() {
        return MessageCodec.frame(UNARY.getRequestMarshaller(), new byte[300], new Codec.Gzip());
    }

    private static byte[] frame(int type, int flags, int stream, byte[] payload) {
        byte[] header = new byte[Frames.HEADER_BYTES];
        Frames.putHeader(header, 0, payload.length, type, flags, stream);
        return join(header, payload);
    }

    private static byte[] join(byte[]... parts) {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        for (byte[] part : parts) all.writeBytes(part);
        return all.toByteArray();
    }
}
