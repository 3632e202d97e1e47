package io.quorate.api.http.grpc.server;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.http.HeaderFields;
import io.quorate.api.http.HttpHandler;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.HttpRequestListener;
import io.quorate.api.http.HttpResponseWriter;
import io.quorate.api.http.ResponseHead;
import io.quorate.api.http.hpack.HeaderBlockBuilder;
import io.quorate.api.http.http2.Http2Writer;
import io.quorate.api.http.http2.frame.Http2ErrorCode;
import io.quorate.api.http.http2.frame.Http2Frames;

import org.junit.jupiter.api.Test;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** Tests plain HTTP and gRPC on one connection, at the frame level. */
final class PlainHttpStreamTest {
    private static final int WINDOW_BYTES = GrpcServerSettings.DEFAULTS.streamWindowBytes();
    private static final ResponseHead OK = new ResponseHead(200, HeaderFields.of("Kind", "plain"));

    /** Handles {@code /resource} and records the callbacks. */
    private static final class RecordingHandler implements HttpHandler {
        final List<String> events = new ArrayList<>();
        HttpResponseWriter response;

        @Override
        public boolean canHandle(HttpRequest request) {
            return request.path().equals("/resource");
        }

        @Override
        public HttpRequestListener open(HttpRequest request, HttpResponseWriter writer) {
            response = writer;
            events.add(request.method() + " " + request.header("host") + " " + request.query());
            return new HttpRequestListener() {
                @Override
                public void onBody(byte[] bytes, int offset, int length) {
                    events.add("body " + length);
                }

                @Override
                public void onRequestEnd() {
                    events.add("end");
                }

                @Override
                public void onWritable() {
                    events.add("writable");
                }

                @Override
                public void onCancel() {
                    events.add("cancel");
                }
            };
        }
    }

    private final RecordingHandler handler = new RecordingHandler();
    private final TestService service = new TestService();
    private final RawHttp2Client client =
            RawHttp2Client.connect(GrpcServerSettings.DEFAULTS, handler, service.definition());

    private RawHttp2Client bufferRequestHeaders(
            int stream, String method, String path, boolean endStream) {
        byte[] block =
                new HeaderBlockBuilder()
                        .add(":method", method)
                        .add(":scheme", "https")
                        .add(":path", path)
                        .add(":authority", "a:1")
                        .build();
        int flags = Http2Frames.FLAG_END_HEADERS | (endStream ? Http2Frames.FLAG_END_STREAM : 0);
        return client.frame(Http2Frames.HEADERS, flags, stream, block);
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    private List<Integer> frameTypes(List<RawHttp2Client.Frame> frames) {
        return frames.stream().map(RawHttp2Client.Frame::type).toList();
    }

    @Test
    void connectionServesPlainHttpAndGrpc() {
        bufferRequestHeaders(1, "POST", "/resource?x=1", false).data(1, ascii("body"), true).send();
        assertEquals(List.of("POST a:1 x=1", "body 4", "end"), handler.events);
        int writesBefore = client.sink.writeCount;
        handler.response.addHeaders(HeaderFields.of("Extra", "value"));
        handler.response.send(OK, ascii("response"));
        var frames = client.takeFrames();
        assertEquals(List.of(Http2Frames.HEADERS, Http2Frames.DATA), frameTypes(frames));
        assertEquals(1, client.sink.writeCount - writesBefore);
        byte[] head = frames.get(0).payload();
        assertEquals("200", RawHttp2Client.headerValue(head, ":status"));
        assertEquals("plain", RawHttp2Client.headerValue(head, "kind"));
        assertEquals("value", RawHttp2Client.headerValue(head, "extra"));
        assertEquals("8", RawHttp2Client.headerValue(head, "content-length"));
        assertArrayEquals(ascii("response"), frames.get(1).payload());
        assertTrue(frames.get(1).endStream());

        client.headers(3, TestService.ECHO)
                .data(3, RawHttp2Client.lengthPrefixed(new byte[1]), true)
                .send();
        assertEquals(List.of("echo 1", "complete"), service.events);
        assertEquals(0, client.connection.activeCallCount());
        assertEquals(0, client.connection.bufferedBytes());
    }

    @Test
    void requestBodyIsReadWhileResponseIsStreamed() {
        bufferRequestHeaders(1, "POST", "/resource", false).data(1, ascii("one"), false).send();
        handler.response.begin(OK);
        handler.response.write(ascii("1"));
        assertEquals(
                List.of(Http2Frames.HEADERS, Http2Frames.DATA), frameTypes(client.takeFrames()));
        client.data(1, ascii("more"), false).send();
        handler.response.write(ascii("2"));
        assertEquals(List.of("POST a:1 ", "body 3", "body 4"), handler.events);
        // The response ends before the request, so the server asks the client to stop sending.
        handler.response.end();
        var finalFrames = client.takeFrames();
        assertEquals(
                List.of(Http2Frames.DATA, Http2Frames.DATA, Http2Frames.RST_STREAM),
                frameTypes(finalFrames));
        assertTrue(finalFrames.get(1).endStream());
        assertEquals(Http2ErrorCode.NO_ERROR, finalFrames.get(2).errorCode());
        client.data(1, ascii("late"), true).send();
        assertEquals(3, handler.events.size());
        assertFalse(client.sink.closed);
    }

    @Test
    void consumedBodyReplenishesStreamWindow() {
        byte[] chunk = new byte[Http2Frames.DEFAULT_MAX_FRAME_BYTES];
        bufferRequestHeaders(1, "POST", "/resource", false);
        for (int sentBytes = 0; sentBytes < WINDOW_BYTES / 2; sentBytes += chunk.length) {
            client.data(1, chunk, false);
        }
        client.send();
        int credit =
                client.takeFrames().stream()
                        .filter(frame ->
                                frame.type() == Http2Frames.WINDOW_UPDATE && frame.stream() == 1)
                        .mapToInt(frame -> frame.intAt(0))
                        .sum();
        assertEquals(WINDOW_BYTES / 2, credit);
        assertEquals(0, client.connection.bufferedBytes());
    }

    @Test
    void slowClientAppliesBackpressure() {
        bufferRequestHeaders(1, "GET", "/resource", true).send();
        handler.response.begin(OK);
        assertTrue(handler.response.isReady());
        // Exceeds the client's window by the readiness threshold.
        handler.response.write(
                new byte[Http2Frames.DEFAULT_WINDOW_BYTES + Http2Writer.READY_THRESHOLD_BYTES]);
        assertFalse(handler.response.isReady());
        client.frame(Http2Frames.WINDOW_UPDATE, 0, 0, new byte[] {0, 1, 0, 0})
                .frame(Http2Frames.WINDOW_UPDATE, 0, 1, new byte[] {0, 1, 0, 0})
                .send();
        assertTrue(handler.response.isReady());
        assertEquals(List.of("GET a:1 ", "end", "writable"), handler.events);
    }

    @Test
    void resetAndDisconnectCancelRequests() {
        bufferRequestHeaders(1, "GET", "/resource", true).send();
        client.frame(Http2Frames.RST_STREAM, 0, 1, new byte[] {0, 0, 0, 8}).send();
        bufferRequestHeaders(3, "GET", "/resource", true).send();
        client.connection.disconnected();
        client.runTasks();
        assertEquals(
                List.of("GET a:1 ", "end", "cancel", "GET a:1 ", "end", "cancel"), handler.events);
        handler.response.send(OK, ascii("discarded"));
    }

    @Test
    void headResponseIsSingleFrame() {
        bufferRequestHeaders(1, "HEAD", "/resource", true).send();
        handler.response.send(OK, ascii("not sent"));
        var headers = client.singleFrame(client.takeFrames(), Http2Frames.HEADERS);
        assertTrue(headers.endStream());
        assertEquals("8", RawHttp2Client.headerValue(headers.payload(), "content-length"));
    }

    @Test
    void unhandledRequestReturns415() {
        bufferRequestHeaders(1, "GET", "/other", true).send();
        var headers = client.singleFrame(client.takeFrames(), Http2Frames.HEADERS);
        assertEquals("415", RawHttp2Client.headerValue(headers.payload(), ":status"));
    }

    /** Browsers ping before they reuse a connection, and do not follow gRPC's keepalive policy. */
    @Test
    void pingPolicyDoesNotApplyToPlainHttpClient() {
        bufferRequestHeaders(1, "GET", "/resource", true).send();
        for (int i = 0; i < 20; i++) client.bytes(Http2Frames.ping(false, i));
        assertTrue(client.send());
        assertEquals(20, client.takeFrames().size());
    }
}
