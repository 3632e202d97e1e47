package io.quorate.api.gateway;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.grpc.Attributes;
import io.grpc.stub.StreamObserver;
import io.quorate.api.common.memory.MemoryPool;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.HttpRequestListener;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.WatchGrpc;
import io.quorate.api.proto.WatchRequest;
import io.quorate.api.proto.WatchResponse;
import io.quorate.api.proto.election.ElectionGrpc;
import io.quorate.fuzz.FuzzTarget;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** Fuzz targets for WebSocket frames, and for the paths, headers and bodies of requests. */
class GrpcGatewayFuzzTest {
    private static final HttpRequest UPGRADE_REQUEST =
            new HttpRequest("GET", "/v3/watch", List.of(), Attributes.EMPTY);

    /** Only Watch is implemented. The other methods parse their request and then fail. */
    private final GrpcGateway gateway =
            new GrpcGateway(
                    List.of(
                            new KVGrpc.KVImplBase() {}.bindService(),
                            new ElectionGrpc.ElectionImplBase() {}.bindService(),
                            new EchoWatchService().bindService()),
                    1000,
                    MemoryPool.unlimited("requests"),
                    request -> false);

    /**
     * The input is a sequence of client frames. The events that the call receives must not depend
     * on how the input is split into reads.
     */
    @FuzzTarget
    void webSocket(byte[] input) {
        assertEquals(
                recordCallEvents(input, input.length),
                recordCallEvents(input, 1 + input.length % 7));
    }

    static List<byte[]> webSocketSeeds() {
        ByteArrayOutputStream fragments = new ByteArrayOutputStream();
        fragments.writeBytes(maskedFrame(WebSocketFrameReader.TEXT, 3));
        fragments.writeBytes(maskedFrame(0x80 | WebSocketFrameReader.PING, 2));
        fragments.writeBytes(maskedFrame(0x80 | WebSocketFrameReader.CONTINUATION, 200));
        fragments.writeBytes(maskedFrame(0x80 | WebSocketFrameReader.CLOSE, 2));
        return List.of(maskedFrame(0x80 | WebSocketFrameReader.BINARY, 0), fragments.toByteArray());
    }

    private static byte[] maskedFrame(int firstByte, int length) {
        ByteArrayOutputStream frame = new ByteArrayOutputStream();
        frame.write(firstByte);
        frame.write(0x80 | Math.min(length, 126));
        if (length >= 126) frame.writeBytes(new byte[] {(byte) (length >> 8), (byte) length});
        frame.writeBytes(new byte[] {1, 2, 3, 4});
        frame.writeBytes(new byte[length]);
        return frame.toByteArray();
    }

    private static String recordCallEvents(byte[] input, int readSize) {
        StringBuilder events = new StringBuilder();
        HttpRequestListener recorder =
                new HttpRequestListener() {
                    @Override
                    public void onBody(byte[] bytes, int offset, int length) {
                        events.append(
                                new String(bytes, offset, length, StandardCharsets.ISO_8859_1));
                    }

                    @Override
                    public void onRequestEnd() {
                        events.append("<end>");
                    }

                    @Override
                    public void onWritable() {}

                    @Override
                    public void onCancel() {
                        events.append("<gone>");
                    }
                };
        boolean clientStreaming = input.length % 2 == 0;
        sendInChunks(
                new WebSocketCall(
                        UPGRADE_REQUEST,
                        new RecordingResponseWriter(),
                        clientStreaming,
                        (rpcRequest, responseWriter) -> recorder),
                input,
                readSize);
        return events.toString();
    }

    /**
     * The input is a path, {@code name:value} header lines, an empty line and the body. Each
     * request must get a complete response, and never the UNKNOWN status that reports an unexpected
     * exception.
     */
    @FuzzTarget
    void request(byte[] input) throws InterruptedException {
        String[] parts = new String(input, StandardCharsets.ISO_8859_1).split("\n\n", 2);
        String[] lines = parts[0].split("\n", -1);
        List<String> headers = new ArrayList<>();
        for (int i = 1; i < lines.length; i++) {
            String[] header = lines[i].split(":", 2);
            if (header.length == 2) headers.addAll(List.of(header));
        }
        var request = new HttpRequest("POST", "/v3/" + lines[0], headers, Attributes.EMPTY);
        WebSocketHandshake.responseHeaders(request);
        WebSocketHandshake.toRpcRequest(request);
        RecordingResponseWriter writer = new RecordingResponseWriter();
        HttpRequestListener call = gateway.open(request, writer);
        byte[] body = (parts.length == 2 ? parts[1] : "").getBytes(StandardCharsets.ISO_8859_1);
        sendInChunks(call, body, 1 + input.length % 61);
        call.onRequestEnd();
        String response = writer.awaitResponse();
        assertFalse(response.contains("\"code\":2,"), response);
    }

    static List<String> requestSeeds() {
        String nestedTxnPrefix = "{\"success\":[{\"request_txn\":";
        List<String> seeds =
                new ArrayList<>(
                        List.of(
                                "kv/put\nauthorization:a\n\n{\"key\":\"YQ==\",\"lease\":\"7\"}",
                                "kv/../kv//range?x\ncookie:a; token=b\n\n{}",
                                "kv/range\ngrpc-timeout:9S\ngrpc-metadata-a-bin:AQ==\n\n{\"limit\":1}",
                                "election/observe\nsec-websocket-protocol:Bearer, t\n\n{}",
                                "watch\n\n{\"create_request\":{\"key\":\"YQ==\",\"filters\":[1]}}\n"
                                        + "{\"cancel_request\":{\"watch_id\":1}} {}"));
        // Nesting depths around protobuf's recursion limit.
        for (int depth = 49; depth <= 51; depth++) {
            seeds.add(
                    "kv/txn\n\n"
                            + nestedTxnPrefix.repeat(depth)
                            + "{\"compare\":[{}]}"
                            + "}]}".repeat(depth));
        }
        return seeds;
    }

    private static void sendInChunks(HttpRequestListener call, byte[] bytes, int readSize) {
        for (int position = 0; position < bytes.length; position += readSize) {
            call.onBody(bytes, position, Math.min(readSize, bytes.length - position));
        }
    }

    private static final class EchoWatchService extends WatchGrpc.WatchImplBase {
        @Override
        public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> responses) {
            return new StreamObserver<>() {
                @Override
                public void onNext(WatchRequest request) {
                    responses.onNext(WatchResponse.getDefaultInstance());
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
}
