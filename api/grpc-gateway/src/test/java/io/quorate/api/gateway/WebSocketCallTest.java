package io.quorate.api.gateway;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Attributes;
import io.grpc.stub.StreamObserver;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.HttpRequestListener;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.LeaseKeepAliveRequest;
import io.quorate.api.proto.LeaseKeepAliveResponse;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.PutResponse;
import io.quorate.api.proto.ResponseHeader;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/**
 * Tests calls over a WebSocket at the frame level. Server frames are short enough to be compared as
 * strings.
 */
@Tag("GW-13")
final class WebSocketCallTest {
    private static final byte[] MASK = {1, 2, 3, 4};

    private final RecordingResponseWriter response = new RecordingResponseWriter();

    private static final class FakeKvService extends KVGrpc.KVImplBase {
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

    private HttpRequestListener open(String path, String... extraHeaders) {
        List<String> fields =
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
        fields.addAll(List.of(extraHeaders));
        var services =
                List.of(new FakeKvService().bindService(), new FakeLeaseService().bindService());
        return new GrpcGateway(services, 1000, request -> false)
                .open(new HttpRequest("GET", path, fields, Attributes.EMPTY), response);
    }

    /** Returns a masked client frame. */
    private static byte[] clientFrame(int firstByte, String payload) {
        byte[] bytes = payload.getBytes(StandardCharsets.UTF_8);
        byte[] frame = WebSocketCall.encodeFrame(0, bytes, bytes.length);
        int headerLength = frame.length - bytes.length;
        byte[] masked = new byte[frame.length + MASK.length];
        System.arraycopy(frame, 0, masked, 0, headerLength);
        masked[0] = (byte) firstByte;
        masked[1] |= (byte) 0x80;
        System.arraycopy(MASK, 0, masked, headerLength, MASK.length);
        for (int i = 0; i < bytes.length; i++) {
            masked[headerLength + MASK.length + i] = (byte) (bytes[i] ^ MASK[i % MASK.length]);
        }
        return masked;
    }

    private static void send(HttpRequestListener call, byte[] bytes) {
        call.onBody(bytes, 0, bytes.length);
    }

    private static String serverFrame(int opcode, String payload) {
        byte[] bytes = payload.getBytes(StandardCharsets.UTF_8);
        return new String(
                WebSocketCall.encodeFrame(opcode, bytes, bytes.length), StandardCharsets.UTF_8);
    }

    @Test
    void streamsMessagesRegardlessOfFragmentation() throws InterruptedException {
        HttpRequestListener call = open("/v3/lease/keepalive");
        assertTrue(
                response.headers().contains("Sec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo="));
        for (byte singleByte : clientFrame(0x81, "{\"ID\":1}")) send(call, new byte[] {singleByte});
        assertEquals(serverFrame(1, "{\"result\":{\"ID\":\"1\"}}"), response.nextChunk());
        // Two fragments with a ping between them.
        send(call, clientFrame(0x01, "{\"ID\""));
        send(call, clientFrame(0x89, "hi"));
        assertEquals(serverFrame(10, "hi"), response.nextChunk());
        send(call, clientFrame(0x80, ":2}"));
        assertEquals(serverFrame(1, "{\"result\":{\"ID\":\"2\"}}"), response.nextChunk());
        send(call, clientFrame(0x88, "\u0003\u00e8"));
        assertTrue(response.nextChunk().startsWith(serverFrame(8, "  ").substring(0, 1)));
        assertTrue(response.isEnded());
    }

    @Test
    void unaryCallRespondsToFirstMessage() throws InterruptedException {
        HttpRequestListener call = open("/v3/kv/put");
        // Long enough to need an extended payload length.
        send(call, clientFrame(0x82, "{\"key\":\"" + "A".repeat(400) + "\"}"));
        assertEquals(serverFrame(1, "{\"header\":{\"revision\":\"300\"}}"), response.nextChunk());
        response.nextChunk();
        assertTrue(response.isEnded());
    }

    @Test
    void unknownPathIsReportedOverWebSocket() throws InterruptedException {
        send(open("/v3/nosuch"), clientFrame(0x81, "{}"));
        assertEquals(
                serverFrame(1, "{\"code\":5,\"message\":\"Not Found\"}"), response.nextChunk());
    }

    @Test
    void unsupportedVersionIsRejectedWithSupportedVersion() throws InterruptedException {
        var request =
                new HttpRequest(
                        "GET",
                        "/v3/watch",
                        List.of("connection", "upgrade", "upgrade", "websocket"),
                        Attributes.EMPTY);
        new GrpcGateway(List.of(), 1000, any -> false).open(request, response).onRequestEnd();
        assertEquals("400 Bad Request\n", response.awaitResponse());
        assertTrue(
                response.headers().contains("Sec-Websocket-Version: 13\r\n"), response.headers());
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
    void invalidFrameClosesSocketWithReason(String bytes, String reason)
            throws InterruptedException {
        send(open("/v3/lease/keepalive"), HexFormat.of().parseHex(bytes));
        assertTrue(response.nextChunk().endsWith(reason));
        assertTrue(response.isEnded());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "sec-websocket-protocol|Bearer, abc.1|Bearer abc.1",
                "sec-websocket-protocol|Bearer,abc.1|Bearer abc.1",
                "sec-websocket-protocol|other|''",
                "cookie|a=b; token=abc.1|Bearer abc.1",
                "authorization|abc.1|none",
            })
    void extractsTokenFromSubprotocolOrCookie(String field, String value, String token) {
        var request = new HttpRequest("GET", "/v3/watch", List.of(field, value), Attributes.EMPTY);
        List<String> fields = new ArrayList<>();
        WebSocketHandshake.toRpcRequest(request)
                .forEachHeader((name, headerValue) -> fields.add(name + " " + headerValue));
        assertEquals(token.equals("none") ? List.of() : List.of("authorization " + token), fields);
    }
}
