package io.quorate.api.http.server;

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
import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.api.http.HeaderFields;
import io.quorate.api.http.HttpHandler;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.HttpRequestListener;
import io.quorate.api.http.HttpResponseWriter;
import io.quorate.api.http.ResponseHead;
import io.quorate.api.http.grpc.server.GrpcServer;
import io.quorate.api.http.grpc.server.GrpcServerConnection;
import io.quorate.api.http.grpc.server.GrpcServerSettings;
import io.quorate.api.http.http2.ByteSink;
import io.quorate.api.http.memory.ServerMemory;
import io.quorate.api.http.server.accept.ProtocolSelector;
import io.quorate.api.http.server.helidon.StreamConnectionContext;
import io.quorate.api.http.server.helidon.StreamSocket;
import io.quorate.api.http.server.http1.Http1Selector;
import io.quorate.api.http.server.http1.Http1ServerConnection;
import io.quorate.api.http.server.http1.ReadHeaderTimeout;
import io.quorate.api.http.server.http2.Http2ConnectionSelector;
import io.quorate.api.http.server.http2.RoutedStream;
import io.quorate.fuzz.FuzzTarget;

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
class HttpListenerFuzzTest {
    private static final Limit UNLIMITED = FixedLimit.create();
    private static final ReadHeaderTimeout HEADER_TIMEOUT =
            new ReadHeaderTimeout(HttpListener.READ_HEADER_TIMEOUT);
    private static final ResponseHead OK = new ResponseHead(200, HeaderFields.of());
    private static final ScheduledThreadPoolExecutor TIMER =
            new ScheduledThreadPoolExecutor(1, Thread.ofPlatform().daemon().factory());

    static {
        TIMER.setRemoveOnCancelPolicy(true);
    }

    private final HttpRouting.Builder routing = HttpRouting.builder().any(this::route);
    private final Router router = Router.builder().addRouting(routing).build();
    private final StreamHttpServer.DefaultListenerContext listenerContext =
            new StreamHttpServer.DefaultListenerContext(
                    HttpListener.webServerBuilder(routing).buildPrototype(),
                    Executors.newVirtualThreadPerTaskExecutor(),
                    Context.create(),
                    MediaContext.create(),
                    ContentEncodingContext.create(),
                    DirectHandlers.create());
    private final ServerConnectionSelector http1Selector =
            new Http1Selector(HttpHandler.NONE, HEADER_TIMEOUT, ServerMemory.DEFAULT);
    private final ServerConnectionSelector http2Selector =
            new Http2ConnectionSelector(null, Optional.empty());
    private final ProtocolSelector protocolSelector =
            new ProtocolSelector(Optional.empty(), true, "", List.of(http1Selector, http2Selector));

    /**
     * The number of requests that Helidon has routed since the HTTP/1 parser accepted the last one.
     */
    private int helidonRequestCount;

    private boolean requestSmuggled;

    /** Paths of even length read the body and stream the response; the others ignore the body. */
    private void route(ServerRequest request, ServerResponse response) throws IOException {
        requestSmuggled |= ++helidonRequestCount > 1;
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
     * The input is the bytes of an HTTP/1 connection. The parsed requests must not depend on how
     * the input is split into reads, and Helidon must never find a second request inside a single
     * request.
     */
    @FuzzTarget(saveGeneratedInputs = false)
    void http1(byte[] input) throws InterruptedException {
        requestSmuggled = false;
        assertEquals(
                serveAndRecordEvents(input, 8192),
                serveAndRecordEvents(input, 1 + input.length % 7));
        assertFalse(requestSmuggled, "Helidon parsed one request as two");
    }

    static List<String> http1Seeds() {
        List<String> seeds = new ArrayList<>();
        for (String path : List.of("/call", "/odd", "/even")) {
            String post = "POST " + path + "?q=1 HTTP/1.1\r\nHost: x\r\n";
            seeds.add(post + "Content-Length: 3\r\n\r\nabcGET /call HTTP/1.0\r\n\r\n");
            seeds.add(post + "Transfer-Encoding: chunked\r\n\r\n2;a=b\r\nab\r\n0\r\nT: v\r\n\r\n");
            seeds.add(post + "Expect: 100-continue\r\nContent-Length: 1\r\n\r\na\r\n");
            seeds.add("POST " + path + " HTTP/1.1\nHost: x\r\nContent-Length: 1\n\na");
            seeds.add("HEAD " + path + " HTTP/1.0\r\nConnection: keep-alive\r\n\r\n");
            seeds.add(post + "Content-Length: 27\r\n\r\nGET / HTTP/1.1\r\nHost: x\r\n\r\n");
        }
        return seeds;
    }

    private List<String> serveAndRecordEvents(byte[] input, int readSize)
            throws InterruptedException {
        List<String> events = new ArrayList<>();
        HttpHandler handler =
                new HttpHandler() {
                    @Override
                    public boolean canHandle(HttpRequest request) {
                        helidonRequestCount = 0;
                        events.add(request.method() + " " + request.path());
                        return request.path().startsWith("/c");
                    }

                    @Override
                    public HttpRequestListener open(
                            HttpRequest request, HttpResponseWriter response) {
                        return new BufferingListener(body -> {
                            events.add(new String(body, StandardCharsets.ISO_8859_1));
                            response.send(OK, body);
                        });
                    }
                };
        MemoryBudget budget = MemoryBudget.ofHeap(1 << 30);
        new Http1ServerConnection(
                        newConnectionContext(input, readSize),
                        handler,
                        HEADER_TIMEOUT,
                        new ServerMemory(budget))
                .handle(UNLIMITED);
        budget.pools().forEach(pool -> assertEquals(0, pool.usedBytes(), pool.name()));
        return events;
    }

    /**
     * The input is the header block of an HTTP/2 request, a byte 0xff, and the body. Helidon must
     * see at most one request, and the stream must end.
     */
    @FuzzTarget(saveGeneratedInputs = false)
    void http2Bridge(byte[] input) {
        helidonRequestCount = 0;
        requestSmuggled = false;
        HttpHandler handler =
                new HttpHandler() {
                    @Override
                    public boolean canHandle(HttpRequest request) {
                        return true;
                    }

                    @Override
                    public HttpRequestListener open(
                            HttpRequest request, HttpResponseWriter response) {
                        return new BufferingListener(body -> {
                            var stream = new RoutedStream(request, response);
                            Thread.startVirtualThread(() -> {
                                if (body.length > 0) stream.onBody(body, 0, body.length);
                                stream.onRequestEnd();
                            });
                            stream.serve(newConnectionContext(new byte[0], 1));
                        });
                    }
                };
        ArrayDeque<Runnable> tasks = new ArrayDeque<>();
        GrpcServerConnection connection =
                new GrpcServer(
                                List.of(),
                                GrpcServerSettings.DEFAULTS,
                                tasks::add,
                                TIMER,
                                Deadline.getSystemTicker())
                        .open(new DiscardingSink(), Attributes.EMPTY, handler);
        int headerBlockEnd = 0;
        while (headerBlockEnd < input.length && input[headerBlockEnd] != (byte) 0xff) {
            headerBlockEnd++;
        }
        int body = Math.min(headerBlockEnd + 1, input.length);
        ByteBuffer frames = ByteBuffer.allocate(input.length + 64);
        frames.put(Http2ConnectionSelector.PREFACE.getBytes(StandardCharsets.US_ASCII));
        frames.putInt(4).put((byte) 0).putInt(0);
        frames.putInt(headerBlockEnd << 8 | 1)
                .put((byte) 4)
                .putInt(1)
                .put(input, 0, headerBlockEnd);
        frames.putInt(input.length - body << 8).put((byte) 1).putInt(1);
        frames.put(input, body, input.length - body);
        try {
            connection.receive(frames.array(), 0, frames.position());
            while (!tasks.isEmpty()) tasks.poll().run();
            assertEquals(0, connection.activeCallCount(), "the response did not end");
            assertFalse(requestSmuggled, "Helidon parsed one request as two");
        } finally {
            connection.disconnected();
            TIMER.getQueue().clear();
        }
    }

    static List<byte[]> http2BridgeSeeds() {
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
    private static byte[] http2Request(
            String method, String path, String body, String... extraHeaders) {
        List<String> fields = new ArrayList<>(List.of(":method", method, ":path", path));
        fields.addAll(List.of(":scheme", "http", ":authority", "x"));
        fields.addAll(List.of(extraHeaders));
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

    /**
     * The input is the first bytes of a connection. HTTP/2 is selected if and only if they are its
     * preface.
     */
    @FuzzTarget(maxLength = 64)
    void protocolSelection(byte[] input) {
        String text = new String(input, StandardCharsets.ISO_8859_1);
        String requestLine = "PRI * HTTP/2.0";
        var reader = newConnectionContext(input, 1 + input.length % 7).dataReader();
        if (text.startsWith(Http2ConnectionSelector.PREFACE)) {
            assertEquals(http2Selector, protocolSelector.detectProtocol(reader));
        } else if (text.startsWith(requestLine) || requestLine.startsWith(text)) {
            assertThrows(
                    CloseConnectionException.class, () -> protocolSelector.detectProtocol(reader));
            return;
        } else {
            assertEquals(http1Selector, protocolSelector.detectProtocol(reader));
        }
        assertEquals(input[0], reader.read(), "protocol detection must not consume bytes");
    }

    static List<String> protocolSelectionSeeds() {
        return List.of(
                Http2ConnectionSelector.PREFACE, "PRI * HTTP/2.0\r\n\r\nXX", "PUT / HTTP/1.1");
    }

    private ConnectionContext newConnectionContext(byte[] input, int readSize) {
        InputStream in =
                new ByteArrayInputStream(input) {
                    @Override
                    public synchronized int read(byte[] to, int offset, int length) {
                        return super.read(to, offset, Math.min(length, readSize));
                    }
                };
        return new StreamConnectionContext(
                new StreamSocket(in, new ByteArrayOutputStream()), listenerContext, router);
    }

    private static final class DiscardingSink implements ByteSink {
        @Override
        public void write(byte[] bytes, int offset, int length) {}

        @Override
        public void close() {}
    }

    /** Buffers the body and passes it to a callback when it is complete. */
    private static final class BufferingListener implements HttpRequestListener {
        private final ByteArrayOutputStream body = new ByteArrayOutputStream();
        private final Consumer<byte[]> onComplete;

        BufferingListener(Consumer<byte[]> onComplete) {
            this.onComplete = onComplete;
        }

        @Override
        public void onBody(byte[] bytes, int offset, int length) {
            body.write(bytes, offset, length);
        }

        @Override
        public void onRequestEnd() {
            onComplete.accept(body.toByteArray());
        }

        @Override
        public void onWritable() {}

        @Override
        public void onCancel() {}
    }
}
