package io.quorate.api.http.grpc.server;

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
import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.api.http.GrpcTimeout;
import io.quorate.api.http.HeaderFields;
import io.quorate.api.http.HttpHandler;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.HttpRequestListener;
import io.quorate.api.http.HttpResponseWriter;
import io.quorate.api.http.ResponseHead;
import io.quorate.api.http.grpc.GrpcHeaders;
import io.quorate.api.http.grpc.GrpcMessageCodec;
import io.quorate.api.http.grpc.MessageDeframer;
import io.quorate.api.http.grpc.ReassemblyBudget;
import io.quorate.api.http.grpc.client.ConnectionPair;
import io.quorate.api.http.grpc.client.GrpcClientConnection;
import io.quorate.api.http.grpc.client.GrpcClientSettings;
import io.quorate.api.http.hpack.HeaderBlockBuilder;
import io.quorate.api.http.hpack.HpackDecoder;
import io.quorate.api.http.hpack.ReceivedHeaders;
import io.quorate.api.http.http2.frame.Http2ConnectionException;
import io.quorate.api.http.http2.frame.Http2ErrorCode;
import io.quorate.api.http.http2.frame.Http2Frames;
import io.quorate.api.http.memory.ServerMemory;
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
    private static final int END_FLAGS = Http2Frames.FLAG_END_STREAM | Http2Frames.FLAG_END_HEADERS;
    private static final int MAX_MESSAGE_BYTES = 1 << 16;
    private static final MethodDescriptor<byte[], byte[]> UNARY =
            TestService.method("Echo", MethodType.UNARY);
    private static final MethodDescriptor<byte[], byte[]> STREAM =
            TestService.method("Stream", MethodType.BIDI_STREAMING);

    /** Low limits, so that short inputs reach them. */
    private static final GrpcServerSettings SETTINGS =
            GrpcServerSettings.DEFAULTS
                    .withMaxMessageBytes(MAX_MESSAGE_BYTES)
                    .withMaxConcurrentStreams(4)
                    .withBuffers(65_535, MAX_MESSAGE_BYTES, 65_535, 64);

    private static final HttpHandler HTTP_HANDLER =
            new HttpHandler() {
                @Override
                public boolean canHandle(HttpRequest request) {
                    return !request.method().equals("PUT");
                }

                @Override
                public HttpRequestListener open(HttpRequest request, HttpResponseWriter response) {
                    var head = new ResponseHead(200, HeaderFields.of());
                    return HttpRequestListener.discardingBody(
                            () -> response.send(head, new byte[100]));
                }
            };

    /**
     * The input is the frames after the preface. No resources may remain allocated after the client
     * disconnects.
     */
    @FuzzTarget
    void server(byte[] input) {
        MemoryBudget budget = MemoryBudget.ofHeap(4 << 20);
        RawHttp2Client client =
                RawHttp2Client.connect(
                        SETTINGS.withMemory(new ServerMemory(budget)),
                        HTTP_HANDLER,
                        new TestService().definition());
        try {
            int chunkBytes = readSize(input);
            for (int position = 0; position < input.length; position += chunkBytes) {
                client.bytes(
                        Arrays.copyOfRange(
                                input, position, Math.min(input.length, position + chunkBytes)));
                client.send();
                client.advanceTime(1, TimeUnit.MILLISECONDS);
            }
            client.advanceTime(1, TimeUnit.MINUTES);
            client.connection.disconnected();
            client.runTasks();
            for (RawHttp2Client.Frame frame : client.takeFrames()) {
                // This description would mean that the server caught and logged an unexpected
                // exception.
                String text = new String(frame.payload(), StandardCharsets.ISO_8859_1);
                boolean isHeadersFrame = frame.type() == Http2Frames.HEADERS;
                assertTrue(!isHeadersFrame || !text.endsWith("Application error processing RPC"));
            }
            assertEquals(0, client.connection.activeCallCount());
            assertEquals(0, client.connection.bufferedBytes());
            assertEquals(0, client.connection.writer().pendingBytes());
            assertEquals(0, client.server.connectionCount());
            budget.pools().forEach(pool -> assertEquals(0, pool.usedBytes(), pool.name()));
        } finally {
            client.scheduler.shutdownNow();
        }
    }

    static List<byte[]> serverSeeds() {
        byte[] echoBlock =
                RawHttp2Client.requestHeaderBlock(TestService.ECHO, "a-bin", "AQ,Ag", "b", "c");
        byte[] gzipBlock =
                RawHttp2Client.requestHeaderBlock(TestService.ECHO, "grpc-encoding", "gzip");
        byte[] blockWithTimeout =
                RawHttp2Client.requestHeaderBlock(TestService.ECHO, "grpc-timeout", "5m");
        byte[] plainRequest =
                new HeaderBlockBuilder()
                        .addPostPseudoHeaders(false, "a", "/p?q")
                        .add("content-length", "3")
                        .build();
        byte[] message = RawHttp2Client.lengthPrefixed(new byte[80]);
        return List.of(
                concat(
                        frame(Http2Frames.HEADERS, 4, 1, echoBlock),
                        frame(Http2Frames.DATA, 1, 1, message)),
                concat(
                        frame(Http2Frames.HEADERS, 4, 1, gzipBlock),
                        frame(Http2Frames.DATA, 1, 1, compressedMessage())),
                concat(
                        Http2Frames.settings(Http2Frames.SETTING_INITIAL_WINDOW_SIZE, 0),
                        frame(Http2Frames.HEADERS, 4, 1, blockWithTimeout),
                        frame(Http2Frames.DATA, 1, 1, message),
                        Http2Frames.windowUpdate(1, 9),
                        Http2Frames.windowUpdate(0, 9)),
                concat(
                        frame(Http2Frames.HEADERS, 0, 3, plainRequest),
                        frame(Http2Frames.CONTINUATION, 4, 3, new byte[0]),
                        frame(
                                Http2Frames.DATA,
                                Http2Frames.FLAG_PADDED,
                                3,
                                new byte[] {1, 7, 7, 7, 0}),
                        frame(
                                Http2Frames.HEADERS,
                                END_FLAGS,
                                3,
                                new HeaderBlockBuilder().add("t", "v").build())),
                concat(
                        frame(
                                Http2Frames.HEADERS,
                                4,
                                1,
                                RawHttp2Client.requestHeaderBlock(TestService.STREAM)),
                        frame(Http2Frames.PRIORITY, 0, 1, new byte[5]),
                        Http2Frames.ping(false, 1),
                        Http2Frames.resetStream(1, Http2ErrorCode.CANCEL),
                        Http2Frames.goAway(0, Http2ErrorCode.NO_ERROR, "bye")));
    }

    /**
     * The input is what a server sends to a client with one unary and one streaming call. Both
     * calls must end.
     */
    @FuzzTarget
    void client(byte[] input) {
        ManualScheduler scheduler = new ManualScheduler();
        ArrayDeque<Runnable> tasks = new ArrayDeque<>();
        var connection =
                new GrpcClientConnection(
                        new ConnectionPair.Pipe(),
                        GrpcClientSettings.DEFAULTS.withMaxMessageBytes(
                                MAX_MESSAGE_BYTES, MAX_MESSAGE_BYTES),
                        "test:1",
                        false,
                        tasks::add,
                        scheduler,
                        scheduler.ticker(),
                        new GrpcClientConnection.Listener() {});
        try {
            List<ConnectionPair.RecordingCall> calls = new ArrayList<>();
            for (var method : List.of(UNARY, STREAM)) {
                var call = connection.newCall(method, CallOptions.DEFAULT);
                calls.add(new ConnectionPair.RecordingCall(call, new Metadata()));
                call.request(Integer.MAX_VALUE);
            }
            calls.getFirst().sendUnaryRequest(new byte[10]);
            int chunkBytes = readSize(input);
            for (int position = 0; position < input.length; position += chunkBytes) {
                connection.receive(input, position, Math.min(chunkBytes, input.length - position));
                connection.readComplete();
                while (!tasks.isEmpty()) tasks.poll().run();
            }
            connection.disconnected("closed");
            while (!tasks.isEmpty()) tasks.poll().run();
            for (ConnectionPair.RecordingCall call : calls) {
                assertNotNull(call.status, "the call did not end");
                // This description would mean that the client caught an unexpected exception.
                String description = String.valueOf(call.status.getDescription());
                assertTrue(
                        call.status.getCause() == null || !description.contains("parser failed"));
            }
            assertEquals(0, connection.activeCallCount());
        } finally {
            scheduler.shutdownNow();
        }
    }

    static List<byte[]> clientSeeds() {
        byte[] settings = Http2Frames.settings(3, 100, 4, 1000, 5, 20_000);
        byte[] okTrailers =
                GrpcHeaders.trailers("application/grpc", Status.OK, new Metadata(), true);
        byte[] abortedTrailers =
                GrpcHeaders.trailers(
                        "application/grpc",
                        Status.ABORTED.withDescription("é%"),
                        new Metadata(),
                        false);
        return List.of(
                concat(
                        settings,
                        frame(
                                Http2Frames.HEADERS,
                                4,
                                1,
                                GrpcHeaders.responseHeaders(
                                        "application/grpc", new Metadata(), "identity")),
                        frame(Http2Frames.DATA, 0, 1, RawHttp2Client.lengthPrefixed(new byte[9])),
                        frame(Http2Frames.HEADERS, END_FLAGS, 1, okTrailers),
                        frame(Http2Frames.HEADERS, END_FLAGS, 3, abortedTrailers)),
                concat(
                        settings,
                        frame(
                                Http2Frames.HEADERS,
                                0,
                                3,
                                GrpcHeaders.responseHeaders(
                                        "application/grpc", new Metadata(), "gzip")),
                        frame(Http2Frames.CONTINUATION, 4, 3, new byte[0]),
                        frame(Http2Frames.DATA, 0, 3, compressedMessage()),
                        Http2Frames.windowUpdate(3, 5),
                        Http2Frames.ping(false, 1),
                        Http2Frames.resetStream(3, Http2ErrorCode.REFUSED_STREAM),
                        Http2Frames.goAway(1, Http2ErrorCode.NO_ERROR, "bye")));
    }

    /**
     * The input is one header block, decoded twice so that it can refer to its own table entries.
     * The fields must round-trip.
     */
    @FuzzTarget(allowedExceptions = Http2ConnectionException.class)
    void hpack(byte[] input) throws Http2ConnectionException {
        HpackDecoder decoder = new HpackDecoder(4096, 8192);
        decoder.decode(input, 0, input.length);
        ReceivedHeaders headers = decoder.decode(input, 0, input.length);
        assertTrue(headers.listBytes() <= 8192);
        HeaderBlockBuilder block = new HeaderBlockBuilder();
        for (int i = 0; i < headers.size(); i++) block.add(headers.name(i), headers.value(i));
        byte[] literalBlock = block.build();
        try {
            assertEquals(
                    fields(headers), fields(decoder.decode(literalBlock, 0, literalBlock.length)));
        } catch (Http2ConnectionException e) {
            throw new AssertionError(e);
        }
        assertNotNull(GrpcHeaders.parseStatus(headers));
        try {
            GrpcHeaders.toMetadata(headers);
            assertTrue(GrpcTimeout.parse(headers.firstValue("grpc-timeout")).orElse(0) >= 0);
        } catch (IllegalArgumentException e) {
            // Expected: the parsers are documented to throw this for malformed values.
        }
    }

    static List<byte[]> hpackSeeds() {
        return List.of(
                // RFC 7541, C.3.1, C.4.1 and C.6.1.
                HexFormat.of().parseHex("828684410f7777772e6578616d706c652e636f6d"),
                HexFormat.of().parseHex("3fe101828684418cf1e3c2e5f23a6ba0ab90f4ff"),
                HexFormat.of().parseHex("488264025885aec3771a4bbe"),
                RawHttp2Client.requestHeaderBlock(
                        "/a/b", "grpc-timeout", "99999999H", "k-bin", "AQ=="),
                new HeaderBlockBuilder()
                        .add("grpc-status", "3")
                        .add("grpc-message", "%C3%A9")
                        .build());
    }

    private static List<String> fields(ReceivedHeaders headers) {
        List<String> fields = new ArrayList<>();
        for (int i = 0; i < headers.size(); i++) {
            fields.addAll(List.of(headers.name(i), headers.value(i)));
        }
        return fields;
    }

    /**
     * The input is a sequence of length-prefixed messages. The result must not depend on how DATA
     * frames split it.
     */
    @FuzzTarget
    void messages(byte[] input) throws Http2ConnectionException {
        assertEquals(deframe(input, 100), deframe(input, 1 + input.length % 7));
    }

    static List<byte[]> messagesSeeds() {
        byte[] largeMessage = RawHttp2Client.lengthPrefixed(new byte[700]);
        return List.of(
                concat(RawHttp2Client.lengthPrefixed(new byte[0]), compressedMessage()),
                concat(largeMessage, largeMessage));
    }

    /**
     * Simulates a sender that obeys flow control. The window is small, so that short messages count
     * as large.
     */
    private static List<String> deframe(byte[] input, int frameBytes)
            throws Http2ConnectionException {
        AtomicLong bufferedBytes = new AtomicLong();
        AtomicLong window = new AtomicLong(256);
        var deframer =
                new MessageDeframer(
                        256,
                        MAX_MESSAGE_BYTES,
                        Integer.MAX_VALUE,
                        bufferedBytes,
                        ReassemblyBudget.UNLIMITED,
                        window::addAndGet);
        List<String> results = new ArrayList<>();
        Optional<Status> failure = Optional.empty();
        for (int position = 0; position < input.length && failure.isEmpty(); ) {
            int count = (int) Math.min(Math.min(frameBytes, window.get()), input.length - position);
            assertNotEquals(0, count, "the sender is stalled");
            window.addAndGet(-count);
            failure = deframer.onData(input, position, count, count);
            position += count;
            while (deframer.hasMessage()) {
                results.add(describeMessage(deframer.poll().orElseThrow()));
            }
        }
        failure.ifPresent(status -> results.add(status.getDescription()));
        deframer.discard();
        assertEquals(0, bufferedBytes.get());
        return results;
    }

    private static String describeMessage(MessageDeframer.Message message) {
        try {
            var marshaller = UNARY.getRequestMarshaller();
            byte[] bytes =
                    GrpcMessageCodec.parse(
                            marshaller, message, new Codec.Gzip(), MAX_MESSAGE_BYTES);
            return bytes.length + " bytes, hash " + Arrays.hashCode(bytes);
        } catch (StatusException e) {
            return e.getStatus().getCode().name();
        }
    }

    /** Derives the size of each read from the input, so that all splits occur. */
    private static int readSize(byte[] input) {
        return 1 + input.length % 61;
    }

    private static byte[] compressedMessage() {
        return GrpcMessageCodec.frame(
                UNARY.getRequestMarshaller(), new byte[300], new Codec.Gzip());
    }

    private static byte[] frame(int type, int flags, int stream, byte[] payload) {
        byte[] header = new byte[Http2Frames.HEADER_BYTES];
        Http2Frames.putHeader(header, 0, payload.length, type, flags, stream);
        return concat(header, payload);
    }

    private static byte[] concat(byte[]... parts) {
        ByteArrayOutputStream result = new ByteArrayOutputStream();
        for (byte[] part : parts) result.writeBytes(part);
        return result.toByteArray();
    }
}
