package io.quorate.api.jersey;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.helidon.webserver.http.HttpRouting;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.http.BufferedBody;
import io.quorate.api.http.HeaderFields;
import io.quorate.api.http.HttpResponseWriter;
import io.quorate.api.http.ResponseHead;
import io.quorate.api.http.server.HttpListener;

import jakarta.inject.Inject;
import jakarta.ws.rs.GET;
import jakarta.ws.rs.POST;
import jakarta.ws.rs.PUT;
import jakarta.ws.rs.Path;
import jakarta.ws.rs.PathParam;
import jakarta.ws.rs.container.ContainerRequestContext;
import jakarta.ws.rs.core.Context;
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
import java.util.TreeSet;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;

@Timeout(60)
class JerseyHandlerTest {
    private final AtomicInteger loadCount = new AtomicInteger();
    private final EventSource events = new EventSource();
    private HttpListener listener;

    /** The dependency that is injected into the resource. */
    static final class EventSource {
        final BlockingQueue<String> lines = new LinkedBlockingQueue<>();
        final CountDownLatch interrupted = new CountDownLatch(1);
        final CountDownLatch closed = new CountDownLatch(1);
    }

    /** A resource with plain and streaming responses. */
    @Path("/items")
    public static final class ThingsResource {
        private final EventSource events;

        @Inject
        ThingsResource(EventSource events) {
            this.events = events;
        }

        @GET
        @Path("{name}")
        public String get(@PathParam("name") String name) {
            return "item: " + name;
        }

        @PUT
        @Path("{name}")
        public Response put(@Context ContainerRequestContext request, String body) {
            RawRequest raw = RawRequest.of(request);
            Object length = raw.isBodyTooLarge() ? "discarded " + raw.bodyBytes() : body.length();
            return Response.status(201).header("X-Length", length).build();
        }

        @POST
        public Response headerNames(@Context ContainerRequestContext request) {
            return Response.ok()
                    .header(
                            "X-Names",
                            new TreeSet<>(request.getHeaders().keySet())
                                    .toString()
                                    .toLowerCase(Locale.ROOT))
                    .build();
        }

        @GET
        @Path("endless/body")
        public Response endless() {
            return Response.ok(new EndlessBody(events)).header("X-Early", "yes").build();
        }

        @GET
        public Response next() {
            return Response.ok(new SingleLineBody(events)).header("X-Early", "yes").build();
        }
    }

    private record SingleLineBody(EventSource events) implements StreamingBody {
        @Override
        public void write(Output out) throws InterruptedException {
            try {
                out.accept(events.lines.take().getBytes(StandardCharsets.UTF_8));
            } catch (InterruptedException e) {
                events.interrupted.countDown();
                throw e;
            }
        }

        @Override
        public void close() {
            events.closed.countDown();
        }
    }

    /** Never waits, and so never notices an interrupt. */
    private record EndlessBody(EventSource events) implements StreamingBody {
        @Override
        public void write(Output out) {
            while (true) out.accept(new byte[1024]);
        }

        @Override
        public void close() {
            events.closed.countDown();
        }
    }

    @BeforeEach
    void start() throws IOException {
        listener =
                HttpListener.start(
                        MemberUrl.parse("http://127.0.0.1:0"),
                        HttpRouting.builder(),
                        Optional.of(
                                new JerseyHandler(
                                        "/items",
                                        _ -> false,
                                        request -> new BufferedBody.Limit(5, 1),
                                        this::resources)),
                        Optional.empty(),
                        false,
                        config -> {});
    }

    private ResourceSet resources() {
        loadCount.incrementAndGet();
        return new ResourceSet(
                List.of(ThingsResource.class), List.of(), List.of(events), this::fastPath);
    }

    private boolean fastPath(RawRequest request, HttpResponseWriter response) {
        String path = request.head().path();
        if (path.equals("/items/broken")) throw new IllegalStateException("injected failure");
        if (!path.equals("/items/fast-path")) return false;
        String length = Integer.toString(request.body().length);
        response.send(new ResponseHead(200, HeaderFields.of("X-Length", length)), new byte[0]);
        return true;
    }

    @AfterEach
    void stop() {
        listener.close();
    }

    @Test
    void mediaTypesAreHiddenFromJersey() throws IOException {
        try (var connection = new RawConnection()) {
            String request =
                    "POST /items HTTP/1.1\r\nHost: a\r\nAccept: a/b\r\nContent-Type: c/d\r\n\r\n";
            connection.socket.getOutputStream().write(request.getBytes(StandardCharsets.UTF_8));

            assertEquals("200 [host]", connection.readStatusAndHeader("X-Names"));
        }
    }

    /** A line-oriented HTTP/1.1 client connection. */
    private final class RawConnection implements AutoCloseable {
        private final Socket socket;
        private final BufferedReader in;

        RawConnection() throws IOException {
            socket = new Socket(listener.boundUrl().host(), listener.boundUrl().port());
            socket.setSoTimeout(30_000);
            in =
                    new BufferedReader(
                            new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
        }

        void send(String methodAndTarget, String body) throws IOException {
            String request =
                    methodAndTarget
                            + " HTTP/1.1\r\nHost: a\r\nContent-Length: "
                            + body.length()
                            + "\r\n\r\n"
                            + body;
            socket.getOutputStream().write(request.getBytes(StandardCharsets.UTF_8));
        }

        /** Reads a response head, and returns its status and the value of the given header. */
        String readStatusAndHeader(String name) throws IOException {
            String headerPrefix = name.toLowerCase(Locale.ROOT) + ":";
            String status = in.readLine().split(" ")[1];
            String value = "none";
            for (String line = in.readLine(); !line.isEmpty(); line = in.readLine()) {
                if (line.toLowerCase(Locale.ROOT).startsWith(headerPrefix)) {
                    value = line.substring(headerPrefix.length()).strip();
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
    void resourcesAreLoadedOnFirstRequest() throws IOException {
        assertEquals(0, loadCount.get());
        try (RawConnection connection = new RawConnection()) {
            connection.send("HEAD /items/a", "");
            assertEquals("200 7", connection.readStatusAndHeader("Content-Length"));
            connection.send("PUT /items/a{b}?q=|", "body");
            assertEquals("201 4", connection.readStatusAndHeader("X-Length"));
            connection.send("PUT /items/a", "a longer body");
            assertEquals("201 discarded 13", connection.readStatusAndHeader("X-Length"));
            connection.send("GET /items/a/b", "");
            assertEquals("404 0", connection.readStatusAndHeader("Content-Length"));
        }
        assertEquals(1, loadCount.get());
    }

    @Test
    void fastPathPrecedesResourcesAndItsFailureReturns500() throws IOException {
        try (RawConnection connection = new RawConnection()) {
            connection.send("PUT /items/fast-path", "body");
            assertEquals("200 4", connection.readStatusAndHeader("X-Length"));
            connection.send("PUT /items/broken", "body");
            assertEquals("500 none", connection.readStatusAndHeader("X-Length"));
        }
    }

    @Test
    void streamingBodyFollowsHeadersAndConnectionIsReused() throws Exception {
        try (RawConnection connection = new RawConnection()) {
            connection.send("GET /items", "");
            assertEquals("200 yes", connection.readStatusAndHeader("X-Early"));
            events.lines.add("data\n");
            for (String line : new String[] {"5", "data", "", "0", ""}) {
                assertEquals(line, connection.in.readLine());
            }
            events.closed.await();
            connection.send("HEAD /items/a", "");
            assertEquals("200 7", connection.readStatusAndHeader("Content-Length"));
        }
    }

    @Test
    void disconnectInterruptsStreamingBody() throws Exception {
        try (RawConnection connection = new RawConnection()) {
            connection.send("GET /items", "");
            assertEquals("200 yes", connection.readStatusAndHeader("X-Early"));
        }
        events.interrupted.await();
        events.closed.await();
    }

    @Test
    void disconnectStopsStreamingBodyThatNeverWaits() throws Exception {
        try (RawConnection connection = new RawConnection()) {
            connection.send("GET /items/endless/body", "");
            assertEquals("200 yes", connection.readStatusAndHeader("X-Early"));
        }
        events.closed.await();
    }
}
