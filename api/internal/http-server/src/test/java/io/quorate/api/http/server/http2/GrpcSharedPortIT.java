package io.quorate.api.http.server.http2;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.helidon.common.tls.Tls;
import io.quorate.api.http.grpc.server.GrpcServerSettings;
import io.quorate.testing.Certificates;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;

/** Tests gRPC and plain HTTP on one port, with and without TLS. */
@Timeout(240)
@Tag("ci")
final class GrpcSharedPortIT {
    private static final String VERSION_JSON = "{\"etcdserver\":\"x\"}";

    @TempDir static Path directory;
    private static Certificates ca;
    private static SSLContext context;

    private final ConformanceService service = new ConformanceService();

    @BeforeAll
    static void issueCertificate() throws Exception {
        ca = new Certificates(directory);
        ca.issueForJdk("server");
        context = ca.sslContext("server");
    }

    private static byte[] call(ManagedChannel channel, byte[] request) {
        return ClientCalls.blockingUnaryCall(
                channel,
                ConformanceService.EXECUTE,
                CallOptions.DEFAULT.withDeadlineAfter(20, TimeUnit.SECONDS),
                request);
    }

    /** Sends {@code GET /version} over HTTP/1.1, and returns the response head and body. */
    private static String getVersionOverHttp1(Socket socket, String extraHeaders)
            throws IOException {
        socket.setSoTimeout(20_000);
        String request = "GET /version HTTP/1.1\r\nHost: a\r\n" + extraHeaders + "\r\n";
        socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
        StringBuilder response = new StringBuilder();
        InputStream in = socket.getInputStream();
        while (response.indexOf(VERSION_JSON) < 0) {
            int b = in.read();
            if (b < 0) {
                break;
            }
            response.append((char) b);
        }
        return response.toString();
    }

    /**
     * Sends {@code GET /version} over HTTP/2 with prior knowledge, and returns the number of
     * SETTINGS ACKs and the body.
     */
    private static String getVersionOverHttp2(Socket socket) throws IOException {
        socket.setSoTimeout(20_000);
        ByteArrayOutputStream request = new ByteArrayOutputStream();
        request.writeBytes("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
        request.writeBytes(new byte[] {0, 0, 0, 4, 0, 0, 0, 0, 0});
        byte[] path = "/version".getBytes(StandardCharsets.US_ASCII);
        // HEADERS, END_STREAM and END_HEADERS: GET, http, :path as a literal, :authority.
        byte[] block = new byte[2 + 2 + path.length + 3];
        block[0] = (byte) 0x82;
        block[1] = (byte) 0x86;
        block[2] = 0x04;
        block[3] = (byte) path.length;
        System.arraycopy(path, 0, block, 4, path.length);
        block[4 + path.length] = 0x01;
        block[5 + path.length] = 1;
        block[6 + path.length] = 'a';
        request.writeBytes(new byte[] {0, 0, (byte) block.length, 1, 5, 0, 0, 0, 1});
        request.writeBytes(block);
        socket.getOutputStream().write(request.toByteArray());
        int settingsAckCount = 0;
        InputStream in = socket.getInputStream();
        while (true) {
            byte[] frameHeader = in.readNBytes(9);
            assertEquals(9, frameHeader.length, "the server closed the connection");
            int length =
                    (frameHeader[0] & 255) << 16
                            | (frameHeader[1] & 255) << 8
                            | frameHeader[2] & 255;
            byte[] payload = in.readNBytes(length);
            if (frameHeader[3] == 4 && (frameHeader[4] & 1) != 0) {
                settingsAckCount++;
            }
            if (frameHeader[3] == 0 && length > 0) {
                return settingsAckCount + " ack, " + new String(payload, StandardCharsets.UTF_8);
            }
        }
    }

    private static Socket connectTls(int port, String protocol) throws IOException {
        SSLSocket socket = (SSLSocket) context.getSocketFactory().createSocket("localhost", port);
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setApplicationProtocols(new String[] {protocol});
        socket.setSSLParameters(parameters);
        socket.startHandshake();
        assertEquals(protocol, socket.getApplicationProtocol());
        return socket;
    }

    @Test
    @Tag("GS-03")
    void plainPortServesGrpcAndBothHttpVersions() throws Exception {
        try (GrpcTestServer server =
                        GrpcTestServer.startPlaintext(
                                GrpcServerSettings.DEFAULTS, service.definition());
                Socket http1Socket = new Socket(InetAddress.getLoopbackAddress(), server.port());
                Socket upgradeSocket = new Socket(InetAddress.getLoopbackAddress(), server.port());
                Socket http2Socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
            ManagedChannel channel =
                    NettyChannelBuilder.forAddress("127.0.0.1", server.port())
                            .usePlaintext()
                            .build();
            try {
                assertArrayEquals(new byte[] {'x'}, call(channel, new byte[] {'x'}));
            } finally {
                channel.shutdownNow();
            }
            assertTrue(getVersionOverHttp1(http1Socket, "").startsWith("HTTP/1.1 200"));
            String upgradeHeaders =
                    "Connection: Upgrade, HTTP2-Settings\r\n"
                            + "Upgrade: h2c\r\nHTTP2-Settings: AAMAAABkAAQAAP__\r\n";
            // curl requests this upgrade. As in etcd, the connection stays on HTTP/1.1.
            assertTrue(
                    getVersionOverHttp1(upgradeSocket, upgradeHeaders).startsWith("HTTP/1.1 200"));
            assertEquals("1 ack, " + VERSION_JSON, getVersionOverHttp2(http2Socket));
        }
    }

    @Test
    @Tag("GS-03")
    @Tag("GS-19")
    @Tag("TL-16")
    void tlsPortNegotiatesByAlpn() throws Exception {
        Tls tls = Tls.builder().sslContext(context).build();
        try (GrpcTestServer server =
                        GrpcTestServer.start(
                                GrpcServerSettings.DEFAULTS,
                                Optional.of(tls),
                                service.definition());
                Socket http1Socket = connectTls(server.port(), "http/1.1");
                Socket http2Socket = connectTls(server.port(), "h2")) {
            ManagedChannel channel =
                    NettyChannelBuilder.forAddress("localhost", server.port())
                            .sslContext(
                                    GrpcSslContexts.forClient()
                                            .trustManager(ca.caFile().toFile())
                                            .build())
                            .build();
            try {
                byte[] largeResponse = call(channel, ConformanceService.bytes("big:1000000"));
                assertArrayEquals(ConformanceService.randomBytes(1_000_000), largeResponse);
                assertTrue(getVersionOverHttp1(http1Socket, "").startsWith("HTTP/1.1 200"));
                assertEquals("1 ack, " + VERSION_JSON, getVersionOverHttp2(http2Socket));
            } finally {
                channel.shutdownNow();
            }
        }
    }

    /**
     * Browsers and Go clients multiplex all their requests on one HTTP/2 connection, so Helidon's
     * routes must be reachable over it.
     */
    @Test
    void helidonRoutesAreServedOverHttp2() throws Exception {
        try (GrpcTestServer server =
                        GrpcTestServer.start(
                                GrpcServerSettings.DEFAULTS,
                                Optional.of(Tls.builder().sslContext(context).build()),
                                service.definition());
                HttpClient client = HttpClient.newBuilder().sslContext(context).build()) {
            URI root = URI.create("https://localhost:" + server.port());
            List<CompletableFuture<HttpResponse<String>>> responses = new ArrayList<>();
            for (int i = 0; i < 50; i++) {
                byte[] body = new byte[i * 10_000];
                // Every second request has no Content-Length.
                BodyPublisher publisher =
                        i % 2 == 0
                                ? BodyPublishers.ofByteArray(body)
                                : BodyPublishers.ofInputStream(
                                        () -> new ByteArrayInputStream(body));
                HttpRequest request =
                        HttpRequest.newBuilder(root.resolve("/length")).POST(publisher).build();
                responses.add(client.sendAsync(request, BodyHandlers.ofString()));
            }
            for (int i = 0; i < responses.size(); i++) {
                HttpResponse<String> response = responses.get(i).get(60, TimeUnit.SECONDS);
                assertEquals(HttpClient.Version.HTTP_2, response.version());
                assertEquals("*".repeat(i) + i * 10_000, response.body());
            }
            var notFoundResponse =
                    client.send(
                            HttpRequest.newBuilder(root.resolve("/nothing")).build(),
                            BodyHandlers.ofString());
            assertEquals(404, notFoundResponse.statusCode());
            assertTrue(notFoundResponse.headers().firstValue("date").isPresent());
        }
    }

    @Test
    void clientThatStopsReadingDoesNotBlockShutdown() throws Exception {
        Tls tls = Tls.builder().sslContext(context).build();
        for (Optional<Tls> optionalTls : List.of(Optional.<Tls>empty(), Optional.of(tls))) {
            try (GrpcTestServer server =
                            GrpcTestServer.start(
                                    GrpcServerSettings.DEFAULTS,
                                    optionalTls,
                                    service.definition());
                    Socket socket =
                            optionalTls.isPresent()
                                    ? connectTls(server.port(), "h2")
                                    : new Socket(InetAddress.getLoopbackAddress(), server.port())) {
                requestHugeResponse(socket.getOutputStream());
                socket.getInputStream().skipNBytes(500_000);
                // From here on, a server write is or will be blocked on the socket.
                server.endpoint().stop(Duration.ofMillis(100)).get(60, TimeUnit.SECONDS);
                assertEquals(0, server.endpoint().connectionCount());
                String event;
                do {
                    event = service.events.poll(30, TimeUnit.SECONDS);
                } while (event != null && !event.equals("cancelled"));
                assertEquals("cancelled", event);
            }
        }
    }

    /**
     * Opens the flow-control windows fully and requests a 64 MB stream, far more than the socket
     * buffers hold.
     */
    private static void requestHugeResponse(OutputStream out) throws IOException {
        ByteArrayOutputStream request = new ByteArrayOutputStream();
        request.writeBytes("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
        request.writeBytes(new byte[] {0, 0, 6, 4, 0, 0, 0, 0, 0, 0, 4, 0x7f, (byte) 255, 0, 0});
        request.writeBytes(new byte[] {0, 0, 4, 8, 0, 0, 0, 0, 0, 0x7f, 0, 0, 0});
        ByteArrayOutputStream block = new ByteArrayOutputStream();
        block.write(0x83);
        block.write(0x86);
        writeLiteralField(block, 0x04, "/probe.Probe/Stream");
        writeLiteralField(block, 0x01, "a");
        writeLiteralField(block, 0x0f, 0x10, "application/grpc");
        request.writeBytes(new byte[] {0, 0, (byte) block.size(), 1, 4, 0, 0, 0, 1});
        request.writeBytes(block.toByteArray());
        byte[] message = ConformanceService.bytes("1000:65536");
        request.writeBytes(new byte[] {0, 0, (byte) (5 + message.length), 0, 1, 0, 0, 0, 1});
        request.writeBytes(new byte[] {0, 0, 0, 0, (byte) message.length});
        request.writeBytes(message);
        out.write(request.toByteArray());
        out.flush();
    }

    private static void writeLiteralField(ByteArrayOutputStream block, int index, String value) {
        block.write(index);
        block.write(value.length());
        block.writeBytes(value.getBytes(StandardCharsets.US_ASCII));
    }

    private static void writeLiteralField(
            ByteArrayOutputStream block, int prefix, int rest, String value) {
        block.write(prefix);
        writeLiteralField(block, rest, value);
    }
}
