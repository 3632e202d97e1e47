package io.quorate.api.http.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.helidon.webserver.http.HttpRouting;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.api.http.HeaderFields;
import io.quorate.api.http.HttpHandler;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.HttpRequestListener;
import io.quorate.api.http.HttpResponseWriter;
import io.quorate.api.http.ResponseHead;
import io.quorate.api.http.memory.ServerMemory;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;

/** Tests how a listener admits and evicts HTTP/1 connections. */
@Timeout(60)
final class ConnectionMemoryTest {
    private static final ResponseHead OK = new ResponseHead(200, HeaderFields.of());

    private final MemoryBudget budget = MemoryBudget.ofHeap(64 << 20);
    private final ServerMemory memory = new ServerMemory(budget);
    private final CountDownLatch cancelled = new CountDownLatch(1);
    private final List<Socket> sockets = new ArrayList<>();
    private final HttpListener listener =
            HttpListener.start(
                    ListenSocket.bind(MemberUrl.parse("http://127.0.0.1:0"), false),
                    HttpRouting.builder().get("/", (ignored, response) -> response.send("ok")),
                    Optional.of(new StreamingHandler()),
                    Optional.empty(),
                    memory,
                    config -> {});

    @AfterEach
    void close() throws IOException {
        for (Socket socket : sockets) socket.close();
        listener.close();
    }

    @Test
    void newConnectionReplacesTheOldestInTheReserve() throws IOException {
        fillPool(100);
        for (int i = 0; i < 65; i++) assertServed(connect());

        assertEquals(-1, sockets.getFirst().getInputStream().read());
        assertServed(sockets.get(1));
    }

    @Test
    void borrowingConnectionIsClosedWhenTheStateGrows() throws IOException {
        budget.trackState(() -> 0);
        fillPool(100);
        Socket borrower = connect();
        assertServed(borrower);
        assertTrue(memory.borrowedBytes() > 0);

        budget.trackState(budget::stateBytes);

        assertEquals(-1, borrower.getInputStream().read());
        assertEquals(0, memory.borrowedBytes());
    }

    @Test
    void requestIsRejectedWhenItsHeadDoesNotFit() throws IOException {
        fillPool(115);
        Socket socket = connect();
        send(socket, "GET / HTTP/1.1\r\nHost: a\r\n" + "a:b\r\n".repeat(2_000) + "\r\n");
        assertTrue(readUntil(socket, "\r\n").startsWith("HTTP/1.1 429 "));
    }

    @Test
    @Tag("ci")
    void stalledClientsAreDisconnectedWhenMemoryIsContended() throws Exception {
        Socket reader = connect();
        send(reader, "GET /endless HTTP/1.1\r\nHost: a\r\n\r\n");
        Socket uploader = connect();
        send(uploader, "PUT /upload HTTP/1.1\r\nHost: a\r\nContent-Length: 9\r\n\r\nabc");
        readUntil(uploader, "reserved\r\n");

        var reservation = budget.requests().acquire(budget.requests().capacityBytes());
        // Keeps the pool contended after the first reservation has been granted.
        var unused = budget.requests().acquire(1);

        reservation.get();
        assertEquals(-1, uploader.getInputStream().read());
        cancelled.await();
    }

    @Test
    void resetResponseHasNoLastChunk() throws IOException {
        Socket socket = connect();
        send(socket, "GET /reset HTTP/1.1\r\nHost: a\r\n\r\n");
        readUntil(socket, "part\r\n");
        assertEquals(-1, socket.getInputStream().read());
    }

    private void fillPool(int percent) {
        budget.connections().forceAcquire(budget.connections().capacityBytes() / 100 * percent);
    }

    private Socket connect() throws IOException {
        Socket socket = new Socket("127.0.0.1", listener.boundUrl().port());
        socket.setSoTimeout(50_000);
        sockets.add(socket);
        return socket;
    }

    private static void assertServed(Socket socket) throws IOException {
        send(socket, "GET / HTTP/1.1\r\nHost: a\r\n\r\n");
        assertTrue(readUntil(socket, "\r\n\r\nok").startsWith("HTTP/1.1 200 "));
    }

    private static void send(Socket socket, String text) throws IOException {
        socket.getOutputStream().write(text.getBytes(StandardCharsets.US_ASCII));
    }

    private static String readUntil(Socket socket, String suffix) throws IOException {
        StringBuilder text = new StringBuilder();
        while (!text.toString().endsWith(suffix)) {
            int next = socket.getInputStream().read();
            assertTrue(next >= 0, () -> "closed after: " + text);
            text.append((char) next);
        }
        return text.toString();
    }

    private final class StreamingHandler implements HttpHandler {
        @Override
        public boolean canHandle(HttpRequest request) {
            return !request.path().equals("/");
        }

        @Override
        public HttpRequestListener open(HttpRequest request, HttpResponseWriter response) {
            boolean endless = request.path().equals("/endless");
            response.begin(OK);
            return new HttpRequestListener() {
                @Override
                public void onBody(byte[] bytes, int offset, int length) {
                    if (response.reserveRequestBytes(100_000)) write("reserved");
                }

                @Override
                public void onRequestEnd() {
                    while (endless && cancelled.getCount() > 0) response.write(new byte[32 << 10]);
                    write("part");
                    response.resetStream();
                }

                private void write(String text) {
                    response.write(text.getBytes(StandardCharsets.US_ASCII));
                }

                @Override
                public void onWritable() {}

                @Override
                public void onCancel() {
                    if (endless) cancelled.countDown();
                }
            };
        }
    }
}
