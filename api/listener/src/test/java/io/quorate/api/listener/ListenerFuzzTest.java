package io.quorate.api.listener;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.grpc.Attributes;
import io.grpc.Deadline;
import io.helidon.common.concurrency.limits.FixedLimit;
import io.helidon.common.concurrency.limits.Limit;
import io.helidon.common.context.Context;
import io.helidon.http.encoding.ContentEncodingContext;
import io.helidon.http.media.MediaContext;
import io.helidon.webserver.CloseConnectionException;
import io.helidon.webserver.ConnectionContext;
import io.helidon.webserver.Router;
import io.helidon.webserver.http.DirectHandlers;
import io.helidon.webserver.http.HttpRouting;
import io.helidon.webserver.http.ServerRequest;
import io.helidon.webserver.http.ServerResponse;
import io.helidon.webserver.spi.ServerConnectionSelector;
import io.quorate.api.grpc.ByteSink;
import io.quorate.api.grpc.ConnectionSettings;
import io.quorate.api.grpc.GrpcServer;
import io.quorate.api.grpc.GrpcServerConnection;
import io.quorate.api.grpc.HeaderFields;
import io.quorate.api.grpc.HttpCall;
import io.quorate.api.grpc.HttpCalls;
import io.quorate.api.grpc.HttpReply;
import io.quorate.api.grpc.HttpRequest;
import io.quorate.api.grpc.ReplyHead;
import io.quorate.api.grpc.Traffic;
import io.quorate.fuzz.FuzzTarget;

import org.junit.jupiter.api.Test;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.function.Consumer;

/** Fuzz targets for HTTP/1, protocol selection, and the adapters that pass requests to Helidon. */
class ListenerFuzzTest {
    private static final Limit UNLIMITED = FixedLimit.create();
    private static final HeadTimeout HEADS = new HeadTimeout(Listener.READ_HEAD);
    private static final ServerConnectionSelector HELIDON = SingleRequestContext.HTTP1;
    private static final ReplyHead OK = new ReplyHead(200, HeaderFields.of());
    private static final ScheduledThreadPoolExecutor TIMER =
            new ScheduledThreadPoolExecutor(1, Thread.ofPlatform().daemon().factory());

    static {
        TIMER.setRemoveOnCancelPolicy(true);
    }

    private final HttpRouting.Builder routing = HttpRouting.builder().any(this::page);
    private final Router router = Router.builder().addRouting(routing).build();
    private final StreamServer.Settings settings =
            new StreamServer.Settings(
                    Listener.builder(routing).buildPrototype(),
                    Executors.newVirtualThreadPerTaskExecutor(),
                    Context.create(),
                    MediaContext.create(),
                    ContentEncodingContext.create(),
                    DirectHandlers.create());
    private final ServerConnectionSelector http1 = new HttpSelector(HttpCalls.NONE, HEADS);
    private final ServerConnectionSelector http2 =
            new GrpcConnectionSelector(null, Optional.empty());
    private final ProtocolSelector chooser =
            new ProtocolSelector(Optional.empty(), "", List.of(http1, http2));

    /** Requests that Helidon's routing has seen since our parser accepted the last one. */
    private int routed;

    private boolean smuggled;

    /** Paths of even length read the body and stream the response; the others ignore the body. */
    private void page(ServerRequest request, ServerResponse response) throws IOException {
        smuggled |= ++routed > 1;
        if (request.path().rawPath().length() % 2 != 0) {
            response.send("ignored");
            return;
        }
        byte[] body = request.content().inputStream().readAllBytes();
        try (OutputStream out = response.outputStream()) {
            out.write('<');
            out.flush();
            out.write(body);
        }
    }

    /**
     * The bytes of an HTTP/1 connection. The requests must not depend on how reads split them, and
     * Helidon must never find a second request inside one.
     */
    @FuzzTarget(saveGenerated = false)
    void http1(byte[] input) throws InterruptedException {
        smuggled = false;
        assertEquals(serve(input, 8192), serve(input, 1 + input.length % 7));
        assertFalse(smuggled, "Helidon parsed one request as two");
    }

    static List<String> http1Seeds() {
        List<String> seeds = new ArrayList<>();
        for (String path : List.of("/call", "/odd", "/even")) {
            String post = "POST " + path + "?q=1 HTTP/1.1\r\nHost: x\r\n";
            seeds.add(post + "Content-Length: 3\r\n\r\nabcGET /call HTTP/1.0\r\n\r\n");
            seeds.add(post + "Transfer-Encoding: chunked\r\n\r\n2;a=b\r\nab\r\n0\r\nT: v\r\n\r\n");
            seeds.add(post + "Expect: 100-continue\r\nContent-Length: 1\r\n\r\na\r\n");
            seeds.add("HEAD " + path + " HTTP/1.0\r\nConnection: keep-alive\r\n\r\n");
            seeds.add(post + "Content-Length: 27\r\n\r\nGET / HTTP/1.1\r\nHost: x\r\n\r\n");
        }
        return seeds;
    }

    @Test
    void helidonIsStoppedAtASecondRequest() {
        byte[] two =
                "GET / HTTP/1.1\r\nHost: x\r\n\r\n".repeat(2).getBytes(StandardCharsets.US_ASCII);
        var connection = HELIDON.connection(new SingleRequestContext(context(two, 8192)) {});
        assertThrows(CloseConnectionException.class, () -> connection.handle(UNLIMITED));
        assertEquals(1, routed);
    }

    private List<String> serve(byte[] input, int readBytes) throws InterruptedException {
        List<String> seen = new ArrayList<>();
        HttpCalls calls =
                new HttpCalls() {
                    @Override
                    public boolean serves(HttpRequest request) {
                        routed = 0;
                        seen.add(request.method() + " " + request.path());
                        return request.path().startsWith("/c");
                    }

                    @Override
                    public HttpCall open(HttpRequest request, HttpReply reply) {
                        return new BufferedCall(body -> {
                            seen.add(new String(body, StandardCharsets.ISO_8859_1));
                            reply.send(OK, body);
                        });
                    }
                };
        new HttpConnection(context(input, readBytes), calls, HELIDON, HEADS).handle(UNLIMITED);
        return seen;
    }

    /**
     * The header block of an HTTP/2 request, a byte 0xff, and its body. The request is converted to
     * HTTP/1.1 for Helidon, which must see at most one, and the stream must end.
     */
    @FuzzTarget(saveGenerated = false)
    void http2Page(byte[] input) {
        routed = 0;
        smuggled = false;
        HttpCalls pages =
                new HttpCalls() {
                    @Override
                    public boolean serves(HttpRequest request) {
                        return true;
                    }

                    @Override
                    public HttpCall open(HttpRequest request, HttpReply reply) {
                        return new BufferedCall(body -> {
                            PageCall page = new PageCall(context(new byte[0], 1), request, reply);
                            if (body.length > 0) page.body(body, 0, body.length);
                            page.end();
                            page.serve(HELIDON, UNLIMITED);
                        });
                    }
                };
        ArrayDeque<Runnable> tasks = new ArrayDeque<>();
        GrpcServerConnection connection =
                new GrpcServer(
                                List.of(),
                                ConnectionSettings.DEFAULTS,
                                tasks::add,
                                TIMER,
                                Deadline.getSystemTicker(),
                                Traffic.NONE)
                        .open(new Discarding(), Attributes.EMPTY, pages);
        int end = 0;
        while (end < input.length && input[end] != (byte) 0xff) end++;
        int body = Math.min(end + 1, input.length);
        ByteBuffer frames = ByteBuffer.allocate(input.length + 64);
        frames.put(GrpcConnectionSelector.PREFACE.getBytes(StandardCharsets.US_ASCII));
        frames.putInt(4).put((byte) 0).putInt(0);
        frames.putInt(end << 8 | 1).put((byte) 4).putInt(1).put(input, 0, end);
        frames.putInt(input.length - body << 8).put((byte) 1).putInt(1);
        frames.put(input, body, input.length - body);
        try {
            connection.receive(frames.array(), 0, frames.position());
            while (!tasks.isEmpty()) tasks.poll().run();
            assertEquals(0, connection.openCalls(), "the response did not end");
            assertFalse(smuggled, "Helidon parsed one request as two");
        } finally {
            connection.disconnected();
            TIMER.getQueue().clear();
        }
    }

    static List<byte[]> http2PageSeeds() {
        String request = "GET / HTTP/1.1\r\nHost: x\r\n\r\n";
        return List.of(
                http2Request("GET", "/even?q=1", "", "accept", "*/*"),
                http2Request("HEAD", "/odd", ""),
                http2Request("POST", "/even", "body"),
                http2Request("POST", "/even", "body", "content-length", "4"),
                http2Request("POST", "/odd", request, "content-length", "27"),
                http2Request("POST", "/odd", "body", "expect", "100-continue"));
    }

    /** Encodes the fields as HPACK literals; each is shorter than 127 bytes. */
    private static byte[] http2Request(String method, String path, String body, String... more) {
        List<String> fields = new ArrayList<>(List.of(":method", method, ":path", path));
        fields.addAll(List.of(":scheme", "http", ":authority", "x"));
        fields.addAll(List.of(more));
        StringBuilder block = new StringBuilder();
        for (int i = 0; i < fields.size(); i++) {
            block.append(i % 2 == 0 ? "\0" : "").append((char) fields.get(i).length());
            block.append(fields.get(i));
        }
        return block.append((char) 0xff)
                .append(body)
                .toString()
                .getBytes(StandardCharsets.ISO_8859_1);
    }

    /** The first bytes of a connection: exactly the HTTP/2 preface selects HTTP/2. */
    @FuzzTarget(maxLength = 64)
    void protocolSelection(byte[] input) {
        String text = new String(input, StandardCharsets.ISO_8859_1);
        String requestLine = "PRI * HTTP/2.0";
        var reader = context(input, 1 + input.length % 7).dataReader();
        if (text.startsWith(GrpcConnectionSelector.PREFACE)) {
            assertEquals(http2, chooser.choose(reader));
        } else if (text.startsWith(requestLine) || requestLine.startsWith(text)) {
            assertThrows(CloseConnectionException.class, () -> chooser.choose(reader));
            return;
        } else {
            assertEquals(http1, chooser.choose(reader));
        }
        assertEquals(input[0], reader.read(), "the bytes stay in the reader");
    }

    static List<String> protocolSelectionSeeds() {
        return List.of(
                GrpcConnectionSelector.PREFACE, "PRI * HTTP/2.0\r\n\r\nXX", "PUT / HTTP/1.1");
    }

    private ConnectionContext context(byte[] input, int readBytes) {
        InputStream in =
                new ByteArrayInputStream(input) {
                    @Override
                    public synchronized int read(byte[] to, int offset, int length) {
                        return super.read(to, offset, Math.min(length, readBytes));
                    }
                };
        return new StreamContext(
                new StreamSocket(in, new ByteArrayOutputStream()), settings, router);
    }

    private static final class Discarding implements ByteSink {
        @Override
        public void write(byte[] bytes, int offset, int length) {}

        @Override
        public void close() {}
    }

    /** Passes on the body once it is complete. */
    private static final class BufferedCall implements HttpCall {
        private final ByteArrayOutputStream body = new ByteArrayOutputStream();
        private final Consumer<byte[]> complete;

        BufferedCall(Consumer<byte[]> complete) {
            this.complete = complete;
        }

        @Override
        public void body(byte[] bytes, int offset, int length) {
            body.write(bytes, offset, length);
        }

        @Override
        public void end() {
            complete.accept(body.toByteArray());
        }

        @Override
        public void writable() {}

        @Override
        public void gone() {}
    }
}
