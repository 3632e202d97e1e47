package io.quorate.api.listener;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.helidon.common.concurrency.limits.FixedLimit;
import io.helidon.webserver.http.HttpRouting;
import io.quorate.api.grpc.HeaderFields;
import io.quorate.api.grpc.HttpCall;
import io.quorate.api.grpc.HttpCalls;
import io.quorate.api.grpc.HttpReply;
import io.quorate.api.grpc.HttpRequest;
import io.quorate.api.grpc.ReplyHead;
import io.quorate.api.text.MemberUrl;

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
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;

/** What a client of HTTP/1 sends and gets, byte by byte. */
@Timeout(60)
final class HttpConnectionTest {
    private static final ReplyHead OK = new ReplyHead(200, HeaderFields.of("Kind", "call"));

    private static final ReplyHead SWITCHED = new ReplyHead(101, HeaderFields.of("Kind", "call"));

    private static final Echo ECHO = new Echo();
    private static Listener listener;
    private Socket socket;

    /**
     * Below {@code /call}: answers a request with its body, at {@code /call/live} and {@code
     * /call/switch} each piece as it comes.
     */
    private static final class Echo implements HttpCalls {
        final CountDownLatch gone = new CountDownLatch(1);

        @Override
        public boolean serves(HttpRequest request) {
            return request.path().startsWith("/call");
        }

        @Override
        public HttpCall open(HttpRequest request, HttpReply reply) {
            boolean switched = request.path().equals("/call/switch");
            boolean live = switched || request.path().equals("/call/live");
            if (live) reply.begin(switched ? SWITCHED : OK);
            return new HttpCall() {
                private String text = "";

                @Override
                public void body(byte[] bytes, int offset, int length) {
                    String piece = new String(bytes, offset, length, StandardCharsets.US_ASCII);
                    if (live) {
                        reply.write(piece.getBytes(StandardCharsets.US_ASCII));
                        if (piece.equals("stop")) reply.end();
                    } else {
                        text += piece;
                    }
                }

                @Override
                public void end() {
                    if (live) {
                        reply.end();
                    } else if (!text.equals("wait")) {
                        reply.send(OK, text.getBytes(StandardCharsets.US_ASCII));
                    }
                }

                @Override
                public void writable() {}

                @Override
                public void gone() {
                    gone.countDown();
                }
            };
        }
    }

    @BeforeAll
    static void serve() {
        HttpRouting.Builder pages =
                HttpRouting.builder()
                        .addFilter(new HangUp())
                        .any("/deaf", (request, answer) -> answer.send("what?"))
                        .any(
                                "/page",
                                (request, answer) -> {
                                    byte[] body = request.content().inputStream().readAllBytes();
                                    answer.send(
                                            "<"
                                                    + new String(body, StandardCharsets.US_ASCII)
                                                    + ">");
                                });
        listener =
                Listener.start(
                        MemberUrl.parse("http://127.0.0.1:0"),
                        pages,
                        Optional.of(ECHO),
                        Optional.empty(),
                        false,
                        config -> {});
    }

    @AfterAll
    static void stop() {
        listener.close();
    }

    @BeforeEach
    void connect() throws IOException {
        socket = new Socket("127.0.0.1", listener.bound().port());
        socket.setSoTimeout(30_000);
    }

    @AfterEach
    void leave() throws IOException {
        socket.close();
    }

    private void send(String text) throws IOException {
        socket.getOutputStream().write(text.getBytes(StandardCharsets.ISO_8859_1));
    }

    /** What comes until it ends so, with the date left out. */
    private String readTo(String end) throws IOException {
        StringBuilder text = new StringBuilder();
        while (!text.toString().endsWith(end)) {
            int next = socket.getInputStream().read();
            if (next < 0) return text + " and the end";
            text.append((char) next);
        }
        return text.toString().replaceAll("Date: [^\r]*\r\n", "");
    }

    private String readAll() throws IOException {
        byte[] all = socket.getInputStream().readAllBytes();
        return new String(all, StandardCharsets.ISO_8859_1).replaceAll("Date: [^\r]*\r\n", "");
    }

    private static String answer(String body) {
        return "HTTP/1.1 200 OK\r\nKind: call\r\nContent-Length: %d\r\n\r\n%s"
                .formatted(body.length(), body);
    }

    private static String post(String path, String body) {
        return "POST %s HTTP/1.1\r\nHost: x\r\nContent-Length: %d\r\n\r\n%s"
                .formatted(path, body.length(), body);
    }

    @Test
    void oneConnectionServesCallsAndPages() throws IOException {
        send(post("/call", "one"));
        assertEquals(answer("one"), readTo("one"));
        send(post("/page", "two"));
        assertTrue(readTo("<two>").startsWith("HTTP/1.1 200 OK\r\n"));
        send("\r\n" + post("/call", "three"));
        assertEquals(answer("three"), readTo("three"));
        send("POST /page HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n");
        send("2;x=y\r\nfo\r\n2\r\nur\r\n0\r\nTrailer: x\r\n\r\n");
        assertTrue(readTo("<four>").startsWith("HTTP/1.1 200 OK\r\n"));
        send("GET /page HTTP/1.1\r\nHost: x\r\n\r\n");
        assertTrue(readTo("<>").startsWith("HTTP/1.1 200 OK\r\n"));
        send("HEAD /call HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
        assertEquals(
                "HTTP/1.1 200 OK\r\nKind: call\r\nConnection: close\r\nContent-Length: 0\r\n\r\n",
                readAll());
    }

    @Test
    void requestsThatDoNotWaitAreAnsweredInTheirOrder() throws IOException {
        send(post("/call", "1") + post("/page", "2") + post("/call", "3"));
        assertEquals(answer("1"), readTo("1\r\n\r\n1"));
        readTo("<2>");
        assertEquals(answer("3"), readTo("\r\n\r\n3"));
    }

    @Test
    void aBodyMayStayOpenWhileItIsAnswered() throws IOException {
        send("POST /call/live HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n");
        send("3\r\none\r\n");
        assertEquals(
                "HTTP/1.1 200 OK\r\nKind: call\r\nTransfer-Encoding: chunked\r\n\r\n3\r\none\r\n",
                readTo("one\r\n"));
        send("3\r\ntwo\r\n");
        assertEquals("3\r\ntwo\r\n", readTo("two\r\n"));
        send("0\r\n\r\n");
        assertEquals("0\r\n\r\n", readTo("0\r\n\r\n"));
        send(post("/call", "next"));
        assertEquals(answer("next"), readTo("next"));
    }

    @Test
    void anAnswerMayEndBeforeItsRequest() throws IOException {
        send("POST /call/live HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n");
        send("4\r\nstop\r\n");
        readTo("\r\n0\r\n\r\n");
        send("4\r\nmore\r\n0\r\n\r\n" + post("/call", "next"));
        assertEquals(answer("next"), readTo("next"));
    }

    @Test
    void aClientThatGoesIsNoticedWhileItIsAnswered() throws Exception {
        send(post("/call", "wait"));
        socket.close();
        ECHO.gone.await();
    }

    @Test
    void largeBodiesAreAskedFor() throws IOException {
        send("POST /call HTTP/1.1\r\nHost: x\r\nExpect: 100-continue\r\nContent-Length: 2\r\n\r\n");
        assertEquals("HTTP/1.1 100 Continue\r\n\r\n", readTo("\r\n\r\n"));
        send("ok");
        assertEquals(answer("ok"), readTo("ok"));
    }

    @Test
    void aPageMayLeaveItsRequestUnread() throws IOException {
        send(post("/deaf", "one"));
        readTo("what?");
        send("POST /deaf HTTP/1.1\r\nHost: x\r\nExpect: 100-continue\r\nContent-Length: 4\r\n\r\n");
        readTo("what?");
        send("two\n" + post("/call", "three"));
        assertEquals(answer("three"), readTo("three"));
    }

    /** Or it would be reset under a client that still sends, which then reads no answer. */
    @Test
    void theLastRequestIsReadBeforeTheConnectionCloses() throws IOException {
        send("POST /deaf HTTP/1.1\r\nHost: x\r\nConnection: close\r\nContent-Length: 3\r\n\r\n");
        readTo("what?");
        for (String piece : "one".split("")) send(piece);
        assertEquals("", readAll());
    }

    @Test
    void aCallMaySwitchToWhatTheClientAskedFor() throws IOException {
        send("GET /call/switch HTTP/1.1\r\nHost: x\r\n\r\nhello");
        assertEquals(
                "HTTP/1.1 101 Switching Protocols\r\nKind: call\r\n\r\nhello", readTo("hello"));
        send("stop");
        assertEquals("stop", readAll());
    }

    /** When a connection was idle for long, or the server stops, just as a request comes. */
    @Test
    void aRequestThatHasComeIsAnsweredThoughTheConnectionIsToClose() throws Exception {
        var sent =
                new ByteArrayInputStream(post("/call", "one").getBytes(StandardCharsets.US_ASCII));
        var got = new ByteArrayOutputStream();
        var connection = new AtomicReference<HttpConnection>();
        HttpCalls calls =
                new HttpCalls() {
                    @Override
                    public boolean serves(HttpRequest request) {
                        connection.get().close(false);
                        return true;
                    }

                    @Override
                    public HttpCall open(HttpRequest request, HttpReply reply) {
                        return ECHO.open(request, reply);
                    }
                };
        try (HeadTimeout heads = new HeadTimeout(Duration.ofMinutes(1))) {
            var context = new StreamContext(new StreamSocket(sent, got), null, null);
            connection.set(new HttpConnection(context, calls, null, heads));
            connection.get().handle(FixedLimit.create());
        }
        assertTrue(got.toString(StandardCharsets.US_ASCII).endsWith("\r\n\r\none"));
    }

    /** Health checks of proxies speak it. */
    @Test
    void oldClientsAreServed() throws IOException {
        send("GET /page HTTP/1.0\r\n\r\n");
        assertTrue(readAll().endsWith("\r\n\r\n<>"));
        connect();
        send("POST /call/live HTTP/1.0\r\nContent-Length: 3\r\n\r\nabc");
        assertEquals("HTTP/1.1 200 OK\r\nKind: call\r\nConnection: close\r\n\r\nabc", readAll());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "400 Bad Request|nonsense",
                "400 Bad Request|GET /page HTTP/1.1",
                "400 Bad Request|GET /page HTTP/1.1~Host: x~Host: y",
                "400 Bad Request|GET /page HTTP/1.1~Host: x~ folded: y",
                "400 Bad Request|GET /page HTTP/1.1~Host: x~Space : y",
                "400 Bad Request|POST /call HTTP/1.1~Host: x~Content-Length: 1~Content-Length: 2",
                "400 Bad Request|POST /call HTTP/1.1~Host: x~Content-Length: +1",
                "400 Bad Request|POST /call HTTP/1.1~Host: x~Content-Length: 1~Transfer-Encoding: chunked",
                "400 Bad Request|POST /call HTTP/1.1~Host: x~Transfer-Encoding: chunked~~x",
                "400 Bad Request|POST /call HTTP/1.1~Host: x~Content-Length:",
                "400 Bad Request|POST /call HTTP/1.0~Transfer-Encoding: chunked",
                "400 Bad Request|POST /call HTTP/1.1~Host: x~Transfer-Encoding: chunked~~ 0",
                "400 Bad Request|POST /call HTTP/1.1~Host: x~Transfer-Encoding: chunked~~0;a\fb",
                "501 Not Implemented|POST /call HTTP/1.1~Host: x~Transfer-Encoding: chun~Transfer-Encoding: ked",
                "501 Not Implemented|POST /call HTTP/1.1~Host: x~Transfer-Encoding: gzip, chunked",
                "505 HTTP Version Not Supported|GET /page HTTP/1.2~Host: x",
            })
    void whatTwoReadersMightReadInTwoWaysIsRefused(String refusal, String head) throws IOException {
        send(head.replace("~", "\r\n") + "\r\n\r\n");
        assertEquals(
                "HTTP/1.1 "
                        + refusal
                        + "\r\nContent-Type: text/plain; charset=utf-8\r\nConnection: close\r\n\r\n"
                        + refusal,
                readAll());
    }

    @Test
    void aHeadHasABound() throws IOException {
        send("GET /page HTTP/1.1\r\nX: " + "x".repeat(70_000));
        assertTrue(readTo("\r\n").startsWith("HTTP/1.1 431 "));
    }
}
