package io.quorate.api.gateway;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.grpc.Attributes;
import io.grpc.stub.StreamObserver;
import io.quorate.api.common.memory.MemoryPool;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.HttpRequestListener;
import io.quorate.api.http.HttpResponseWriter;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.LeaseKeepAliveRequest;
import io.quorate.api.proto.LeaseKeepAliveResponse;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.PutResponse;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RangeResponse;
import io.quorate.api.proto.ResponseHeader;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Tests calls over a WebSocket at the frame level. Server frames are short enough to be compared as
 * strings.
 */
final class WebSocketCallTest {
    private static final byte[] MASK = {1, 2, 3, 4};

    private final RecordingResponseWriter responseWriter = new RecordingResponseWriter();

    private static final class FakeKvService extends KVGrpc.KVImplBase {
        @Override
        public void range(RangeRequest request, StreamObserver<RangeResponse> responseObserver) {
            var response = RangeResponse.newBuilder();
            response.addKvsBuilder().setValue(ByteString.copyFrom(new byte[45_000]));
            responseObserver.onNext(response.build());
            responseObserver.onCompleted();
        }

        @Override
        public void put(PutRequest request, StreamObserver<PutResponse> responseObserver) {
            long revision = request.getKey().size();
            responseObserver.onNext(
                    PutResponse.newBuilder()
                            .setHeader(ResponseHeader.newBuilder().setRevision(revision))
                            .build());
            responseObserver.onCompleted();
        }
    }

    private static final class FakeLeaseService extends LeaseGrpc.LeaseImplBase {
        @Override
        public StreamObserver<LeaseKeepAliveRequest> leaseKeepAlive(
                StreamObserver<LeaseKeepAliveResponse> responses) {
            return new StreamObserver<>() {
                @Override
                public void onNext(LeaseKeepAliveRequest request) {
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

    private HttpRequestListener openWebSocket(String path, String... extraHeaders) {
        List<String> headers =
                new ArrayList<>(
                        List.of(
                                "connection",
                                "keep-alive, Upgrade",
                                "upgrade",
                                "websocket",
                                "sec-websocket-version",
                                "13",
                                "sec-websocket-key",
                                "dGhlIHNhbXBsZSBub25jZQ=="));
        headers.addAll(List.of(extraHeaders));
        var services =
                List.of(new FakeKvService().bindService(), new FakeLeaseService().bindService());
        return new GrpcGateway(services, 1000, MemoryPool.unlimited("requests"), request -> false)
                .open(new HttpRequest("GET", path, headers, Attributes.EMPTY), responseWriter);
    }

    /** Returns a masked client frame. */
    private static byte[] clientFrame(int firstByte, String payload) {
        byte[] bytes = payload.getBytes(StandardCharsets.UTF_8);
        byte[] frame = WebSocketCall.encodeFrame(0, bytes, bytes.length);
        int headerLength = frame.length - bytes.length;
        byte[] maskedFrame = new byte[frame.length + MASK.length];
        System.arraycopy(frame, 0, maskedFrame, 0, headerLength);
        maskedFrame[0] = (byte) firstByte;
        maskedFrame[1] |= (byte) 0x80;
        System.arraycopy(MASK, 0, maskedFrame, headerLength, MASK.length);
        for (int i = 0; i < bytes.length; i++) {
            maskedFrame[headerLength + MASK.length + i] = (byte) (bytes[i] ^ MASK[i % MASK.length]);
        }
        return maskedFrame;
    }

    private static void send(HttpRequestListener call, byte[] bytes) {
        call.onBody(bytes, 0, bytes.length);
    }

    private static String serverFrame(int opcode, String payload) {
        byte[] bytes = payload.getBytes(StandardCharsets.UTF_8);
        return new String(
                WebSocketCall.encodeFrame(0x80 | opcode, bytes, bytes.length),
                StandardCharsets.UTF_8);
    }

    @Test
    @Tag("GW-13")
    void streamsMessagesRegardlessOfFragmentation() throws InterruptedException {
        HttpRequestListener call = openWebSocket("/v3/lease/keepalive");
        assertTrue(
                responseWriter
                        .headers()
                        .contains("Sec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo="));
        for (byte singleByte : clientFrame(0x81, "{\"ID\":1}")) send(call, new byte[] {singleByte});
        assertEquals(serverFrame(1, "{\"result\":{\"ID\":\"1\"}}"), responseWriter.nextChunk());
        // Two fragments with a ping between them.
        send(call, clientFrame(0x01, "{\"ID\""));
        send(call, clientFrame(0x89, "hi"));
        assertEquals(serverFrame(10, "hi"), responseWriter.nextChunk());
        send(call, clientFrame(0x80, ":2}"));
        assertEquals(serverFrame(1, "{\"result\":{\"ID\":\"2\"}}"), responseWriter.nextChunk());
        send(call, clientFrame(0x88, "\u0003\u00e8"));
        assertTrue(responseWriter.nextChunk().startsWith(serverFrame(8, "  ").substring(0, 1)));
        assertTrue(responseWriter.isEnded());
    }

    @Test
    void unaryCallRespondsToFirstMessage() throws InterruptedException {
        HttpRequestListener call = openWebSocket("/v3/kv/put");
        // Long enough to need an extended payload length.
        send(call, clientFrame(0x82, "{\"key\":\"" + "A".repeat(400) + "\"}"));
        assertEquals(
                serverFrame(1, "{\"header\":{\"revision\":\"300\"}}"), responseWriter.nextChunk());
        responseWriter.nextChunk();
        assertTrue(responseWriter.isEnded());
    }

    @Test
    void largeResponseIsOneFragmentedMessage() throws InterruptedException {
        send(openWebSocket("/v3/kv/range"), clientFrame(0x81, "{}"));

        String first = responseWriter.nextChunk();
        String second = responseWriter.nextChunk();

        assertEquals(WebSocketFrameReader.TEXT, first.charAt(0));
        assertTrue(first.contains("{\"kvs\":[{\"value\":\"AAAA"));
        assertEquals(WebSocketFrameReader.CONTINUATION, second.charAt(0));
        assertTrue(second.endsWith("AAAA\"}]}"));
        assertEquals(
                serverFrame(WebSocketFrameReader.CONTINUATION, ""), responseWriter.nextChunk());
    }

    /** Sends a text frame in two parts, and a client frame between them. */
    private void interruptFrameWith(byte[] clientFrame) throws InterruptedException {
        var writer = new AtomicReference<HttpResponseWriter>();
        var request =
                new HttpRequest("GET", "/", List.of("sec-websocket-key", "a"), Attributes.EMPTY);
        var socket =
                new WebSocketCall(
                        request,
                        responseWriter,
                        true,
                        (rpcRequest, messages) -> {
                            writer.set(messages);
                            return HttpRequestListener.discardingBody(() -> {});
                        });
        writer.get().beginChunk(2);
        writer.get().write(new byte[] {'{'});
        send(socket, clientFrame);
        writer.get().write(new byte[] {'}'});
        writer.get().write(new byte[] {'\n'});
        assertEquals(serverFrame(1, "{}").substring(0, 2), responseWriter.nextChunk());
        assertEquals("{", responseWriter.nextChunk());
    }

    @Test
    void pongWaitsForTheEndOfAFrame() throws InterruptedException {
        interruptFrameWith(clientFrame(0x89, "hi"));

        assertEquals("}", responseWriter.nextChunk());
        assertEquals(serverFrame(10, "hi"), responseWriter.nextChunk());
    }

    @Test
    void closeWithinAFrameClosesTheConnection() throws InterruptedException {
        interruptFrameWith(clientFrame(0x88, ""));

        assertEquals("101 <reset>", responseWriter.awaitResponse());
    }

    @Test
    void unknownPathIsReportedOverWebSocket() throws InterruptedException {
        send(openWebSocket("/v3/nosuch"), clientFrame(0x81, "{}"));
        assertEquals(
                serverFrame(1, "{\"code\":5,\"message\":\"Not Found\"}"),
                responseWriter.nextChunk());
    }

    @Test
    void unsupportedVersionIsRejectedWithSupportedVersion() throws InterruptedException {
        var request =
                new HttpRequest(
                        "GET",
                        "/v3/watch",
                        List.of("connection", "upgrade", "upgrade", "websocket"),
                        Attributes.EMPTY);
        new GrpcGateway(List.of(), 1000, MemoryPool.unlimited("requests"), any -> false)
                .open(request, responseWriter)
                .onRequestEnd();
        assertEquals("400 Bad Request\n", responseWriter.awaitResponse());
        assertTrue(
                responseWriter.headers().contains("Sec-Websocket-Version: 13\r\n"),
                responseWriter.headers());
    }

    @ParameterizedTest
    @CsvSource({
        "810161, client frames must be masked",
        "f18000000000, reserved bits must be zero",
        "808000000000, invalid sequence of message fragments",
        "098000000000, control frame is fragmented or too long",
        "89fe007e00000000, control frame is fragmented or too long",
        "838000000000, unknown opcode 3"
    })
    void invalidFrameClosesSocketWithReason(String frameHex, String reason)
            throws InterruptedException {
        send(openWebSocket("/v3/lease/keepalive"), HexFormat.of().parseHex(frameHex));
        assertTrue(responseWriter.nextChunk().endsWith(reason));
        assertTrue(responseWriter.isEnded());
    }

    @ParameterizedTest
    @Tag("GW-13")
    @CsvSource(
            delimiter = '|',
            value = {
                "sec-websocket-protocol|Bearer, abc.1|Bearer abc.1",
                "sec-websocket-protocol|Bearer,abc.1|Bearer abc.1",
                "sec-websocket-protocol|other|''",
                "cookie|a=b; token=abc.1|Bearer abc.1",
                "authorization|abc.1|none",
            })
    void extractsTokenFromSubprotocolOrCookie(String headerName, String value, String token) {
        var request =
                new HttpRequest("GET", "/v3/watch", List.of(headerName, value), Attributes.EMPTY);
        List<String> headers = new ArrayList<>();
        WebSocketHandshake.toRpcRequest(request)
                .forEachHeader((name, headerValue) -> headers.add(name + " " + headerValue));
        assertEquals(token.equals("none") ? List.of() : List.of("authorization " + token), headers);
    }
}
