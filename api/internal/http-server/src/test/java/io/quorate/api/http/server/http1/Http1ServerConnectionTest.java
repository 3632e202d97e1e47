package io.quorate.api.http.server.http1;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.helidon.common.concurrency.limits.FixedLimit;
import io.helidon.webserver.http.HttpRouting;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.http.HeaderFields;
import io.quorate.api.http.HttpHandler;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.HttpRequestListener;
import io.quorate.api.http.HttpResponseWriter;
import io.quorate.api.http.ResponseHead;
import io.quorate.api.http.memory.ServerMemory;
import io.quorate.api.http.server.HttpListener;
import io.quorate.api.http.server.helidon.StreamConnectionContext;
import io.quorate.api.http.server.helidon.StreamSocket;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;

/** Tests the HTTP/1 connection at the byte level. */
@Timeout(60)
final class Http1ServerConnectionTest {
    private static final ResponseHead OK = new ResponseHead(200, HeaderFields.of("Kind", "call"));

    private static final ResponseHead SWITCHING_PROTOCOLS =
            new ResponseHead(101, HeaderFields.of("Kind", "call"));

    private static final EchoHandler ECHO_HANDLER = new EchoHandler();
    private static HttpListener listener;
    private Socket socket;

    /**
     * Echoes the request body for paths under {@code /echo}. For {@code /echo/stream} and {@code
     * /echo/switch}, echoes each chunk as it arrives.
     */
    private static final class EchoHandler implements HttpHandler {
        final CountDownLatch cancelled = new CountDownLatch(1);

        @Override
        public boolean canHandle(HttpRequest request) {
            return request.path().startsWith("/echo");
        }

        @Override
        public HttpRequestListener open(HttpRequest request, HttpResponseWriter response) {
            boolean switchProtocols = request.path().equals("/echo/switch");
            boolean streaming = switchProtocols || request.path().equals("/echo/stream");
            if (streaming) response.begin(switchProtocols ? SWITCHING_PROTOCOLS : OK);
            return new HttpRequestListener() {
                private String text = "";
                private final CompletableFuture<Void> disconnected = new CompletableFuture<>();

                @Override
                public void onBody(byte[] bytes, int offset, int length) {
                    String chunk = new String(bytes, offset, length, StandardCharsets.US_ASCII);
                    if (streaming) {
                        response.write(chunk.getBytes(StandardCharsets.US_ASCII));
                        if (chunk.equals("stop")) response.end();
                    } else {
                        text += chunk;
                    }
                }

                @Override
                public void onRequestEnd() {
                    if (streaming) {
                        response.end();
                    } else if (!text.equals("wait")) {
                        if (text.equals("block")) disconnected.join();

                        response.send(OK, text.getBytes(StandardCharsets.US_ASCII));
                    }
                }

                @Override
                public void onWritable() {}

                @Override
                public void onCancel() {
                    disconnected.complete(null);
                    if (text.equals("wait")) cancelled.countDown();
                }
            };
        }
    }

    @BeforeAll
    static void startListener() {
        HttpRouting.Builder routing =
                HttpRouting.builder()
                        .any("/ignore-body", (request, response) -> response.send("ignored"))
                        .any(
                                "/fail",
                                (request, response) -> {
                                    if (request.query().contains("late")) {
                                        response.outputStream().write('x');
                                    }
                                    throw new IllegalStateException("planted");
                                })
                        .any(
                                "/route",
                                (request, response) -> {
                                    byte[] body = request.content().inputStream().readAllBytes();
                                    response.send(
                                            "<"
                                                    + new String(body, StandardCharsets.US_ASCII)
                                                    + ">");
                                });
        listener =
                HttpListener.start(
                        MemberUrl.parse("http://127.0.0.1:0"),
                        routing,
                        Optional.of(ECHO_HANDLER),
                        Optional.empty(),
                        false,
                        config -> {});
    }

    @AfterAll
    static void stopListener() {
        listener.close();
    }

    @BeforeEach
    void connect() throws IOException {
        socket = new Socket("127.0.0.1", listener.boundUrl().port());
        socket.setSoTimeout(30_000);
    }

    @AfterEach
    void disconnect() throws IOException {
        socket.close();
    }

    private void send(String text) throws IOException {
        socket.getOutputStream().write(text.getBytes(StandardCharsets.ISO_8859_1));
    }

    /** Reads until the input ends with the given suffix, and removes {@code Date} headers. */
    private String readUntil(String suffix) throws IOException {
        StringBuilder text = new StringBuilder();
        while (!text.toString().endsWith(suffix)) {
            int next = socket.getInputStream().read();
            if (next < 0) return text + " <EOF>";
            text.append((char) next);
        }
        return text.toString().replaceAll("Date: [^\r]*\r\n", "");
    }

    private String readAll() throws IOException {
        byte[] bytes = socket.getInputStream().readAllBytes();
        return new String(bytes, StandardCharsets.ISO_8859_1).replaceAll("Date: [^\r]*\r\n", "");
    }

    private static String okResponse(String body) {
        return "HTTP/1.1 200 OK\r\nKind: call\r\nContent-Length: %d\r\n\r\n%s"
                .formatted(body.length(), body);
    }

    private static String postRequest(String path, String body) {
        return "POST %s HTTP/1.1\r\nHost: x\r\nContent-Length: %d\r\n\r\n%s"
                .formatted(path, body.length(), body);
    }

    @Test
    void connectionServesBothHandlerAndHelidonRoutes() throws IOException {
        send(postRequest("/echo", "one"));
        assertEquals(okResponse("one"), readUntil("one"));
        send(postRequest("/route", "two"));
        assertTrue(readUntil("<two>").startsWith("HTTP/1.1 200 OK\r\n"));
        send("\r\n" + postRequest("/echo", "three"));
        assertEquals(okResponse("three"), readUntil("three"));
        send("POST /route HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n");
        send("2;x=y\r\nfo\r\n2\r\nur\r\n0\r\nTrailer: x\r\n\r\n");
        assertTrue(readUntil("<four>").startsWith("HTTP/1.1 200 OK\r\n"));
        send("GET /route HTTP/1.1\r\nHost: x\r\n\r\n");
        assertTrue(readUntil("<>").startsWith("HTTP/1.1 200 OK\r\n"));
        send("HEAD /echo HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
        assertEquals(
                "HTTP/1.1 200 OK\r\nKind: call\r\nConnection: close\r\nContent-Length: 0\r\n\r\n",
                readAll());
    }

    @Test
    void pipelinedRequestsGetResponsesInOrder() throws IOException {
        send(postRequest("/echo", "1") + postRequest("/route", "2") + postRequest("/echo", "3"));
        assertEquals(okResponse("1"), readUntil("1\r\n\r\n1"));
        readUntil("<2>");
        assertEquals(okResponse("3"), readUntil("\r\n\r\n3"));
    }

    @Test
    void requestAndResponseBodiesAreFullDuplex() throws IOException {
        send("POST /echo/stream HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n");
        send("3\r\none\r\n");
        assertEquals(
                "HTTP/1.1 200 OK\r\nKind: call\r\nTransfer-Encoding: chunked\r\n\r\n3\r\none\r\n",
                readUntil("one\r\n"));
        send("3\r\ntwo\r\n");
        assertEquals("3\r\ntwo\r\n", readUntil("two\r\n"));
        send("0\r\n\r\n");
        assertEquals("0\r\n\r\n", readUntil("0\r\n\r\n"));
        send(postRequest("/echo", "next"));
        assertEquals(okResponse("next"), readUntil("next"));
    }

    @Test
    void responseMayEndBeforeRequestBody() throws IOException {
        send("POST /echo/stream HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n");
        send("4\r\nstop\r\n");
        readUntil("\r\n0\r\n\r\n");
        send("4\r\nmore\r\n0\r\n\r\n" + postRequest("/echo", "next"));
        assertEquals(okResponse("next"), readUntil("next"));
    }

    @Test
    void endOfInputCancelsABlockedHandlerWhichMayStillRespond() throws IOException {
        send(postRequest("/echo", "one"));
        readUntil("one");
        send(postRequest("/echo", "block"));
        socket.shutdownOutput();
        assertEquals(okResponse("block"), readAll());
    }

    @Test
    void disconnectIsDetectedWhileResponseIsPending() throws Exception {
        send(postRequest("/echo", "wait"));
        socket.close();
        ECHO_HANDLER.cancelled.await();
    }

    @Test
    void expectContinueGetsInterimResponse() throws IOException {
        send("POST /echo HTTP/1.1\r\nHost: x\r\nExpect: 100-continue\r\nContent-Length: 2\r\n\r\n");
        assertEquals("HTTP/1.1 100 Continue\r\n\r\n", readUntil("\r\n\r\n"));
        send("ok");
        assertEquals(okResponse("ok"), readUntil("ok"));
    }

    @Test
    void routeMayLeaveRequestBodyUnread() throws IOException {
        send(postRequest("/ignore-body", "one"));
        readUntil("ignored");
        send(
                "POST /ignore-body HTTP/1.1\r\n"
                        + "Host: x\r\n"
                        + "Expect: 100-continue\r\n"
                        + "Content-Length: 4\r\n\r\n");
        readUntil("ignored");
        send("two\n" + postRequest("/echo", "three"));
        assertEquals(okResponse("three"), readUntil("three"));
    }

    /**
     * Without draining, a client that is still sending would get a TCP reset and lose the response.
     */
    @Test
    void bodyIsDrainedBeforeConnectionCloses() throws IOException {
        send(
                "POST /ignore-body HTTP/1.1\r\n"
                        + "Host: x\r\n"
                        + "Connection: close\r\n"
                        + "Content-Length: 3\r\n\r\n");
        readUntil("ignored");
        for (String chunk : "one".split("")) send(chunk);
        assertEquals("", readAll());
    }

    @Test
    void failedRouteReturns500AndKeepsTheConnection() throws IOException {
        send(postRequest("/fail", "one") + postRequest("/route", "two"));
        assertTrue(readUntil("<two>").matches("(?s)HTTP/1.1 500 .*HTTP/1.1 200 OK\r\n.*<two>"));
    }

    @Test
    void routeThatFailsWhileStreamingLeavesTheResponseIncomplete() throws IOException {
        send("GET /fail?late HTTP/1.1\r\nHost: x\r\n\r\n");
        assertTrue(readAll().endsWith("chunked\r\n\r\n1\r\nx\r\n"));
    }

    @Test
    void malformedBodyOfARouteClosesTheConnection() throws IOException {
        send("POST /route HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\nx\r\n");
        assertEquals("", readAll());
    }

    @Test
    void handlerMaySwitchProtocols() throws IOException {
        send("GET /echo/switch HTTP/1.1\r\nHost: x\r\n\r\nhello");
        assertEquals(
                "HTTP/1.1 101 Switching Protocols\r\nKind: call\r\n\r\nhello", readUntil("hello"));
        send("stop");
        assertEquals("stop", readAll());
    }

    /** Covers an idle timeout or a shutdown that races with an incoming request. */
    @Test
    void receivedRequestIsServedDuringGracefulClose() throws Exception {
        var input =
                new ByteArrayInputStream(
                        postRequest("/echo", "one").getBytes(StandardCharsets.US_ASCII));
        var output = new ByteArrayOutputStream();
        var connection = new AtomicReference<Http1ServerConnection>();
        HttpHandler handler =
                new HttpHandler() {
                    @Override
                    public boolean canHandle(HttpRequest request) {
                        connection.get().close(false);
                        return true;
                    }

                    @Override
                    public HttpRequestListener open(
                            HttpRequest request, HttpResponseWriter response) {
                        return ECHO_HANDLER.open(request, response);
                    }
                };
        try (ReadHeaderTimeout headerTimeout = new ReadHeaderTimeout(Duration.ofMinutes(1))) {
            var context = new StreamConnectionContext(new StreamSocket(input, output), null, null);
            connection.set(
                    new Http1ServerConnection(
                            context, handler, headerTimeout, ServerMemory.DEFAULT));
            connection.get().handle(FixedLimit.create());
        }
        assertTrue(output.toString(StandardCharsets.US_ASCII).endsWith("\r\n\r\none"));
    }

    @ParameterizedTest
    @CsvSource({"/route, <one>", "/echo, one"})
    void bareLineFeedsEndTheLinesOfAHead(String path, String expectedBody) throws IOException {
        for (String end : List.of("\n\n", "\r\n\n", "\n\r\n")) {
            send("POST " + path + " HTTP/1.1\nHost: a\nContent-Length: 3" + end + "one");
            assertTrue(readUntil(expectedBody).startsWith("HTTP/1.1 200 OK\r\n"));
        }
    }

    @Test
    void bareLineFeedInChunkedBodyIsRejected() throws IOException {
        send("POST /echo HTTP/1.1\nHost: a\nTransfer-Encoding: chunked\n\n1\n");
        assertTrue(readAll().startsWith("HTTP/1.1 400 "));
    }

    /** The health checks of proxies use HTTP/1.0. */
    @Test
    void http10ClientsAreServed() throws IOException {
        send("GET /route HTTP/1.0\r\n\r\n");
        assertTrue(readAll().endsWith("\r\n\r\n<>"));
        connect();
        send("POST /echo/stream HTTP/1.0\r\nContent-Length: 3\r\n\r\nabc");
        assertEquals("HTTP/1.1 200 OK\r\nKind: call\r\nConnection: close\r\n\r\nabc", readAll());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "400 Bad Request|malformed",
                "400 Bad Request|GET /route HTTP/1.1",
                "400 Bad Request|GET /route HTTP/1.1~Host: x~Host: y",
                "400 Bad Request|GET /route HTTP/1.1~Host: x~ folded: y",
                "400 Bad Request|GET /route HTTP/1.1~Host: x~Space : y",
                "400 Bad Request|POST /echo HTTP/1.1~Host: x~Content-Length: 1~Content-Length: 2",
                "400 Bad Request|POST /echo HTTP/1.1~Host: x~Content-Length: +1",
                "400 Bad Request|POST /echo HTTP/1.1~Host: x~Content-Length: 1~Transfer-Encoding:"
                        + " chunked",
                "400 Bad Request|POST /echo HTTP/1.1~Host: x~Transfer-Encoding: chunked~~x",
                "400 Bad Request|POST /echo HTTP/1.1~Host: x~Content-Length:",
                "400 Bad Request|POST /echo HTTP/1.0~Transfer-Encoding: chunked",
                "400 Bad Request|POST /echo HTTP/1.1~Host: x~Transfer-Encoding: chunked~~ 0",
                "400 Bad Request|POST /echo HTTP/1.1~Host: x~Transfer-Encoding: chunked~~0;a\fb",
                "501 Not Implemented|POST /echo HTTP/1.1~Host: x~Transfer-Encoding:"
                        + " chun~Transfer-Encoding: ked",
                "501 Not Implemented|POST /echo HTTP/1.1~Host: x~Transfer-Encoding: gzip, chunked",
                "505 HTTP Version Not Supported|GET /route HTTP/1.2~Host: x",
            })
    void ambiguousRequestIsRejected(String status, String head) throws IOException {
        send(head.replace("~", "\r\n") + "\r\n\r\n");
        assertEquals(
                "HTTP/1.1 "
                        + status
                        + "\r\nContent-Type: text/plain; charset=utf-8\r\nConnection: close\r\n\r\n"
                        + status,
                readAll());
    }

    @Test
    void oversizedHeadReturns431() throws IOException {
        send("GET /route HTTP/1.1\r\nX: " + "x".repeat(70_000));
        assertTrue(readUntil("\r\n").startsWith("HTTP/1.1 431 "));
    }
}
