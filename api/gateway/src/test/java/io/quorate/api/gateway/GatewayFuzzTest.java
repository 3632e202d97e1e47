package io.quorate.api.gateway;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.grpc.Attributes;
import io.grpc.stub.StreamObserver;
import io.quorate.api.grpc.HttpCall;
import io.quorate.api.grpc.HttpRequest;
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
class GatewayFuzzTest {
    private static final HttpRequest UPGRADE =
            new HttpRequest("GET", "/v3/watch", List.of(), Attributes.EMPTY);

    /** Only Watch is implemented; the other methods parse their request and then fail. */
    private final Gateway gateway =
            new Gateway(
                    List.of(
                            new KVGrpc.KVImplBase() {}.bindService(),
                            new ElectionGrpc.ElectionImplBase() {}.bindService(),
                            new Watches().bindService()),
                    1000,
                    request -> false);

    /** A client's frames. What the call receives must not depend on how reads split them. */
    @FuzzTarget
    void webSocket(byte[] input) {
        assertEquals(receive(input, input.length), receive(input, 1 + input.length % 7));
    }

    static List<byte[]> webSocketSeeds() {
        ByteArrayOutputStream fragments = new ByteArrayOutputStream();
        fragments.writeBytes(masked(FrameReader.TEXT, 3));
        fragments.writeBytes(masked(0x80 | FrameReader.PING, 2));
        fragments.writeBytes(masked(0x80 | FrameReader.CONTINUATION, 200));
        fragments.writeBytes(masked(0x80 | FrameReader.CLOSE, 2));
        return List.of(masked(0x80 | FrameReader.BINARY, 0), fragments.toByteArray());
    }

    private static byte[] masked(int first, int length) {
        ByteArrayOutputStream frame = new ByteArrayOutputStream();
        frame.write(first);
        frame.write(0x80 | Math.min(length, 126));
        if (length >= 126) frame.writeBytes(new byte[] {(byte) (length >> 8), (byte) length});
        frame.writeBytes(new byte[] {1, 2, 3, 4});
        frame.writeBytes(new byte[length]);
        return frame.toByteArray();
    }

    private static String receive(byte[] input, int readBytes) {
        StringBuilder seen = new StringBuilder();
        HttpCall recorder =
                new HttpCall() {
                    @Override
                    public void body(byte[] bytes, int offset, int length) {
                        seen.append(new String(bytes, offset, length, StandardCharsets.ISO_8859_1));
                    }

                    @Override
                    public void end() {
                        seen.append("<end>");
                    }

                    @Override
                    public void writable() {}

                    @Override
                    public void gone() {
                        seen.append("<gone>");
                    }
                };
        boolean streams = input.length % 2 == 0;
        feed(new WebSocket(UPGRADE, new Answer(), streams, (q, r) -> recorder), input, readBytes);
        return seen.toString();
    }

    /**
     * A path, lines of {@code name:value}, an empty line and the body. Each request must get a
     * complete response, and never the one for an unexpected exception.
     */
    @FuzzTarget
    void request(byte[] input) throws InterruptedException {
        String[] parts = new String(input, StandardCharsets.ISO_8859_1).split("\n\n", 2);
        String[] lines = parts[0].split("\n", -1);
        List<String> fields = new ArrayList<>();
        for (int i = 1; i < lines.length; i++) {
            String[] field = lines[i].split(":", 2);
            if (field.length == 2) fields.addAll(List.of(field));
        }
        var request = new HttpRequest("POST", "/v3/" + lines[0], fields, Attributes.EMPTY);
        WebSocketHead.accepted(request);
        WebSocketHead.call(request);
        Answer answer = new Answer();
        HttpCall call = gateway.open(request, answer);
        byte[] body = (parts.length == 2 ? parts[1] : "").getBytes(StandardCharsets.ISO_8859_1);
        feed(call, body, 1 + input.length % 61);
        call.end();
        String response = answer.whole();
        assertFalse(response.contains("\"code\":2,"), response);
    }

    static List<String> requestSeeds() {
        String nested = "{\"success\":[{\"request_txn\":";
        List<String> seeds =
                new ArrayList<>(
                        List.of(
                                "kv/put\nauthorization:a\n\n{\"key\":\"YQ==\",\"lease\":\"7\"}",
                                "kv/../kv//range?x\ncookie:a; token=b\n\n{}",
                                "kv/range\ngrpc-timeout:9S\ngrpc-metadata-a-bin:AQ==\n\n{\"limit\":1}",
                                "election/observe\nsec-websocket-protocol:Bearer, t\n\n{}",
                                "watch\n\n{\"create_request\":{\"key\":\"YQ==\",\"filters\":[1]}}\n"
                                        + "{\"cancel_request\":{\"watch_id\":1}} {}"));
        // Around the recursion limit of protobuf.
        for (int depth = 49; depth <= 51; depth++) {
            seeds.add(
                    "kv/txn\n\n"
                            + nested.repeat(depth)
                            + "{\"compare\":[{}]}"
                            + "}]}".repeat(depth));
        }
        return seeds;
    }

    private static void feed(HttpCall call, byte[] bytes, int readBytes) {
        for (int at = 0; at < bytes.length; at += readBytes) {
            call.body(bytes, at, Math.min(readBytes, bytes.length - at));
        }
    }

    private static final class Watches extends WatchGrpc.WatchImplBase {
        @Override
        public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> responses) {
            return new StreamObserver<>() {
                @Override
                public void onNext(WatchRequest request) {
                    responses.onNext(WatchResponse.getDefaultInstance());
                }

                @Override
                public void onError(Throwable cancelled) {}

                @Override
                public void onCompleted() {
                    responses.onCompleted();
                }
            };
        }
    }
}
