package io.quorate.api.rest;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.helidon.webserver.http.HttpRouting;
import io.quorate.api.grpc.HeaderFields;
import io.quorate.api.grpc.HttpReply;
import io.quorate.api.grpc.ReplyHead;
import io.quorate.api.listener.Listener;
import io.quorate.api.text.MemberUrl;

import jakarta.inject.Inject;
import jakarta.ws.rs.GET;
import jakarta.ws.rs.PUT;
import jakarta.ws.rs.Path;
import jakarta.ws.rs.PathParam;
import jakarta.ws.rs.core.Response;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

@Timeout(60)
class RestCallsTest {
    private final AtomicInteger loads = new AtomicInteger();
    private final News news = new News();
    private Listener listener;

    /** What the resource is made with. */
    static final class News {
        final BlockingQueue<String> lines = new LinkedBlockingQueue<>();
        final CountDownLatch interrupted = new CountDownLatch(1);
        final CountDownLatch closed = new CountDownLatch(1);
    }

    /** Some things, and news about them. */
    @Path("/things")
    public static final class Things {
        private final News news;

        @Inject
        Things(News news) {
            this.news = news;
        }

        @GET
        @Path("{name}")
        public String get(@PathParam("name") String name) {
            return "thing " + name;
        }

        @PUT
        @Path("{name}")
        public Response put(String body) {
            return Response.status(201).header("X-Length", body.length()).build();
        }

        @GET
        public Response next() {
            return Response.ok(new Line(news)).header("X-Early", "yes").build();
        }
    }

    private record Line(News news) implements LateBody {
        @Override
        public void write(Consumer<byte[]> out) throws InterruptedException {
            try {
                out.accept(news.lines.take().getBytes(StandardCharsets.UTF_8));
            } catch (InterruptedException e) {
                news.interrupted.countDown();
                throw e;
            }
        }

        @Override
        public void close() {
            news.closed.countDown();
        }
    }

    @BeforeEach
    void start() throws IOException {
        listener =
                Listener.start(
                        MemberUrl.parse("http://127.0.0.1:0"),
                        HttpRouting.builder(),
                        Optional.of(new RestCalls("/things", 5, this::resources)),
                        Optional.empty(),
                        false,
                        config -> {});
    }

    private Resources resources() {
        loads.incrementAndGet();
        return new Resources(List.of(Things.class), List.of(), List.of(news), this::shortcut);
    }

    private boolean shortcut(RawRequest request, HttpReply reply) {
        String path = request.head().path();
        if (path.equals("/things/broken")) throw new IllegalStateException("planted");
        if (!path.equals("/things/hot")) return false;
        String length = Integer.toString(request.body().length);
        reply.send(new ReplyHead(200, HeaderFields.of("X-Length", length)), new byte[0]);
        return true;
    }

    @AfterEach
    void stop() {
        listener.close();
    }

    /** One connection, line by line. */
    private final class Wire implements AutoCloseable {
        private final Socket socket;
        private final BufferedReader in;

        Wire() throws IOException {
            socket = new Socket(listener.bound().host(), listener.bound().port());
            socket.setSoTimeout(30_000);
            in =
                    new BufferedReader(
                            new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
        }

        void send(String line, String body) throws IOException {
            String request =
                    line
                            + " HTTP/1.1\r\nHost: a\r\nContent-Length: "
                            + body.length()
                            + "\r\n\r\n"
                            + body;
            socket.getOutputStream().write(request.getBytes(StandardCharsets.UTF_8));
        }

        /** The status, and the header of that name. */
        String head(String name) throws IOException {
            String start = name.toLowerCase(Locale.ROOT) + ":";
            String status = in.readLine().split(" ")[1];
            String value = "none";
            for (String line = in.readLine(); !line.isEmpty(); line = in.readLine()) {
                if (line.toLowerCase(Locale.ROOT).startsWith(start)) {
                    value = line.substring(start.length()).strip();
                }
            }
            return status + " " + value;
        }

        @Override
        public void close() throws IOException {
            socket.close();
        }
    }

    @Test
    void resourcesAreLoadedWithTheFirstRequest() throws IOException {
        assertEquals(0, loads.get());
        try (Wire wire = new Wire()) {
            wire.send("HEAD /things/a", "");
            assertEquals("200 7", wire.head("Content-Length"));
            wire.send("PUT /things/a{b}?q=|", "body");
            assertEquals("201 4", wire.head("X-Length"));
            wire.send("PUT /things/a", "a longer body");
            assertEquals("201 6", wire.head("X-Length"));
            wire.send("GET /things/a/b", "");
            assertEquals("404 0", wire.head("Content-Length"));
        }
        assertEquals(1, loads.get());
    }

    @Test
    void aShortcutComesBeforeTheResourcesAndItsFailureIsAnswered() throws IOException {
        try (Wire wire = new Wire()) {
            wire.send("PUT /things/hot", "body");
            assertEquals("200 4", wire.head("X-Length"));
            wire.send("PUT /things/broken", "body");
            assertEquals("500 none", wire.head("X-Length"));
        }
    }

    @Test
    void aLateBodyComesAfterItsHeadersAndTheConnectionGoesOn() throws Exception {
        try (Wire wire = new Wire()) {
            wire.send("GET /things", "");
            assertEquals("200 yes", wire.head("X-Early"));
            news.lines.add("news\n");
            for (String line : new String[] {"5", "news", "", "0", ""}) {
                assertEquals(line, wire.in.readLine());
            }
            news.closed.await();
            wire.send("HEAD /things/a", "");
            assertEquals("200 7", wire.head("Content-Length"));
        }
    }

    @Test
    void aClientThatGoesIsNotServedAnyLonger() throws Exception {
        try (Wire wire = new Wire()) {
            wire.send("GET /things", "");
            assertEquals("200 yes", wire.head("X-Early"));
        }
        news.interrupted.await();
        news.closed.await();
    }
}
