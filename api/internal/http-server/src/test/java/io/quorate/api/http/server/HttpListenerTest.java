package io.quorate.api.http.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.helidon.webserver.WebServerConfig;
import io.helidon.webserver.http.HttpRouting;
import io.quorate.api.common.ConfigException;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.http.HttpHandler;
import io.quorate.api.http.grpc.server.GrpcServerSettings;
import io.quorate.api.http.http2.frame.Http2Frames;
import io.quorate.api.http.memory.ServerMemory;
import io.quorate.api.http.server.accept.GatedConnectionSelector;
import io.quorate.api.http.server.http2.GrpcEndpoint;
import io.quorate.api.http.server.http2.Http2ConnectionSelector;
import io.quorate.api.tls.SelfSignedCertificates;
import io.quorate.api.tls.TlsConfig;
import io.quorate.api.tls.TlsContexts;
import io.quorate.api.tls.TlsPolicy;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;

import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;

final class HttpListenerTest {
    /** Nagle's algorithm would delay an occasional response by 40 ms. */
    @Test
    void tcpNoDelayIsEnabled() {
        var config = HttpListener.webServerBuilder(HttpRouting.builder()).buildPrototype();
        assertTrue(config.connectionOptions().tcpNoDelay());
    }

    /** A member must not report that it is serving clients although its port is not bound. */
    @Test
    @Tag("EX-10")
    void addressInUseFailsWithEtcdMessage() throws IOException {
        try (ServerSocket occupyingSocket =
                new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            String address = "127.0.0.1:" + occupyingSocket.getLocalPort();
            MemberUrl url = MemberUrl.parse("http://" + address);
            ConfigException error =
                    assertThrows(
                            ConfigException.class,
                            () ->
                                    HttpListener.start(
                                            url,
                                            HttpRouting.builder(),
                                            Optional.empty(),
                                            false,
                                            config -> {}));
            assertEquals(
                    "listen tcp " + address + ": bind: address already in use", error.getMessage());
        }
    }

    /** A member that starts on a full disk must not keep clients from trying another one. */
    @Test
    void connectionThatWaitsForReadinessIsClosedWhenTheServerRefusesClients() throws IOException {
        var refusal = new CompletableFuture<Runnable>();
        var unregistered = new CompletableFuture<Void>();
        UnaryOperator<Runnable> whileRefusing =
                action -> {
                    refusal.complete(action);
                    return () -> unregistered.complete(null);
                };
        try (HttpListener listener =
                        HttpListener.start(
                                MemberUrl.parse("http://127.0.0.1:0"),
                                HttpRouting.builder(),
                                Optional.empty(),
                                false,
                                config ->
                                        GatedConnectionSelector.install(
                                                config, new CompletableFuture<>(), whileRefusing));
                Socket socket = new Socket("127.0.0.1", listener.boundUrl().port())) {
            socket.getOutputStream()
                    .write(
                            "GET /version HTTP/1.1\r\nHost: a\r\n\r\n"
                                    .getBytes(StandardCharsets.US_ASCII));
            refusal.join().run();
            assertEquals(-1, socket.getInputStream().read());
            assertTrue(unregistered.isDone());
        }
    }

    /** Closing such a connection without notice would fail a request that is on its way. */
    @Test
    void drainingListenerRefusesConnectionsAndAnnouncesTheCloseOfOpenOnes() throws IOException {
        try (HttpListener listener =
                        HttpListener.start(
                                MemberUrl.parse("http://127.0.0.1:0"),
                                HttpRouting.builder()
                                        .get("/", (_, response) -> response.send("ok")),
                                Optional.empty(),
                                false,
                                _ -> {});
                Socket silent = new Socket("127.0.0.1", listener.boundUrl().port());
                Socket reused = new Socket("127.0.0.1", listener.boundUrl().port())) {
            String request = "GET / HTTP/1.1\r\nHost: x\r\nConnection: keep-alive\r\n\r\n";
            // Connections are accepted in order, so this shows that both have been.
            write(reused, request);
            assertEquals("HTTP/1.1 200 OK\r\n", readStatusLine(reused));

            listener.stopAccepting();

            int port = listener.boundUrl().port();
            assertThrows(ConnectException.class, () -> new Socket("127.0.0.1", port).close());
            Duration hour = Duration.ofHours(1);
            assertFalse(HttpListener.awaitDrained(List.of(listener), hour, Duration.ZERO));
            for (Socket client : List.of(silent, reused)) {
                write(client, request);
                String response =
                        new String(client.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
                assertTrue(response.contains("\r\nConnection: close\r\n"), response);
                assertFalse(response.contains("keep-alive"), response);
                assertTrue(response.endsWith("\r\n\r\nok"), response);
            }
            assertTrue(HttpListener.awaitDrained(List.of(listener), hour, hour));
        }
    }

    @ParameterizedTest
    @CsvSource({"TLSv1.2", "TLSv1.3"})
    void unusedHttp2ConnectionIsDrainedInTwoSteps(String protocol, @TempDir Path directory)
            throws Exception {
        Duration hour = Duration.ofHours(1);
        try (GrpcOnlyServer server = new GrpcOnlyServer(directory)) {
            try (SSLSocket client = server.connect(protocol)) {
                DataInputStream input = new DataInputStream(client.getInputStream());
                readFrame(input, Http2Frames.SETTINGS);
                server.listener.stopAccepting();
                var _ = server.endpoint.stop(hour);

                // Even an unused connection may have requests in flight.
                ByteBuffer goAway = readFrame(input, Http2Frames.GOAWAY);
                assertEquals(Http2Frames.MAX_STREAM_ID, goAway.getInt());
                long ping = readFrame(input, Http2Frames.PING).getLong();
                client.getOutputStream().write(Http2Frames.ping(true, ping));
                assertEquals(0, readFrame(input, Http2Frames.GOAWAY).getInt());
                assertEquals(-1, input.read());
                // Only the output is closed, or a late frame would reset the connection and discard
                // unsent responses. A TLS 1.2 client answers the end of the stream by closing.
                if (protocol.equals("TLSv1.3")) {
                    List<HttpListener> listeners = List.of(server.listener);
                    assertFalse(HttpListener.awaitDrained(listeners, hour, Duration.ofMillis(50)));
                }
            }
            assertTrue(HttpListener.awaitDrained(List.of(server.listener), hour, hour));
        }
    }

    /** Skips to the next HTTP/2 frame of a type, and returns its payload. */
    private static ByteBuffer readFrame(DataInputStream input, int type) throws IOException {
        while (true) {
            int lengthAndType = input.readInt();
            input.skipNBytes(5);
            byte[] payload = input.readNBytes(lengthAndType >>> 8);
            if ((lengthAndType & 255) == type) return ByteBuffer.wrap(payload);
        }
    }

    /** The JDK leaks a connection if the thread that is accepting it is interrupted. */
    @Test
    void connectionThatArrivesDuringCloseIsClosed() throws IOException {
        MemberUrl url = MemberUrl.parse("http://127.0.0.1:0");
        for (int i = 0; i < Integer.getInteger("listener.closes", 1000); i++) {
            HttpListener listener =
                    HttpListener.start(
                            url, HttpRouting.builder(), Optional.empty(), false, _ -> {});
            try (Socket client = new Socket("127.0.0.1", listener.boundUrl().port())) {
                listener.close();
                client.setSoTimeout(30_000);
                try {
                    write(client, "G");
                    assertEquals(-1, client.getInputStream().read());
                } catch (SocketException e) {
                    // A reset also closes the connection.
                }
            }
        }
    }

    @Test
    @Tag("HT-23")
    @Timeout(60)
    void clientWithIncompleteRequestHeadIsDisconnected() throws Exception {
        assertEquals(Duration.ofMinutes(5), HttpListener.READ_HEADER_TIMEOUT);
        MemberUrl url = MemberUrl.parse("http://127.0.0.1:0");
        try (HttpListener listener =
                        HttpListener.start(
                                ListenSocket.bind(url, false),
                                HttpRouting.builder()
                                        .get("/", (ignored, response) -> response.send("ok")),
                                Optional.of(HttpHandler.NONE),
                                Optional.empty(),
                                ServerMemory.DEFAULT,
                                Duration.ofMillis(1500),
                                config -> {});
                Socket slowClient = new Socket("127.0.0.1", listener.boundUrl().port());
                Socket fastClient = new Socket("127.0.0.1", listener.boundUrl().port())) {
            slowClient.setSoTimeout(50_000);
            fastClient.setSoTimeout(50_000);
            for (int request = 0; request < 2; request++) {
                // The timeout does not apply between requests.
                if (request == 1) assertEquals(-1, slowClient.getInputStream().read());
                write(fastClient, "GET / HTTP/1.1\r\nHost: x\r\n\r\n");
                if (request == 0) write(slowClient, "GET / HTTP/1.1\r\nHost: x\r\n");
                assertEquals("HTTP/1.1 200 OK\r\n", readStatusLine(fastClient));
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    @Timeout(60)
    void http2StreamIsResetOnlyIfTheResponseIsIncomplete(boolean fails, boolean chunked)
            throws Exception {
        HttpRouting.Builder routing =
                HttpRouting.builder()
                        .get(
                                "/",
                                (ignored, response) -> {
                                    if (!chunked) response.contentLength(2);
                                    OutputStream body = response.outputStream();
                                    body.write('o');
                                    body.flush();
                                    if (fails) throw new IllegalStateException("injected failure");
                                    body.write('k');
                                    body.close();
                                });
        List<GrpcEndpoint> endpoints = new ArrayList<>();
        try (HttpListener listener =
                        HttpListener.start(
                                MemberUrl.parse("http://127.0.0.1:0"),
                                routing,
                                Optional.empty(),
                                false,
                                config ->
                                        endpoints.add(
                                                GrpcEndpoint.install(
                                                        config,
                                                        List.of(),
                                                        Optional.of(HttpHandler.NONE),
                                                        GrpcServerSettings.DEFAULTS)));
                Socket client = new Socket("127.0.0.1", listener.boundUrl().port())) {
            client.setSoTimeout(50_000);
            write(client, Http2ConnectionSelector.PREFACE + "\0\0\0\4\0\0\0\0\0");
            // HEADERS with END_STREAM on stream 1: GET, http, path "/", authority "a".
            client.getOutputStream()
                    .write(HexFormat.of().parseHex("000006010500000001828684010161"));

            assertEquals(fails ? "RST_STREAM 2" : "END_STREAM", readUntilStreamCloses(client));
        } finally {
            endpoints.forEach(GrpcEndpoint::close);
        }
    }

    /** Reads HTTP/2 frames, and returns how the server closed the stream. */
    private static String readUntilStreamCloses(Socket socket) throws IOException {
        DataInputStream in = new DataInputStream(socket.getInputStream());
        while (true) {
            int lengthAndType = in.readInt();
            int flags = in.readUnsignedByte();
            int streamId = in.readInt();
            if ((lengthAndType & 255) == 3) return "RST_STREAM " + in.readInt();
            if (streamId != 0 && (flags & 1) != 0) return "END_STREAM";
            in.skipNBytes(lengthAndType >>> 8);
        }
    }

    /** A write must not precede the TLS handshake. */
    @Test
    @Timeout(60)
    void grpcOnlyTlsListenerSendsItsSettingsFirst(@TempDir Path directory) throws Exception {
        try (GrpcOnlyServer server = new GrpcOnlyServer(directory);
                SSLSocket socket = server.connect("TLSv1.3")) {
            byte[] header = socket.getInputStream().readNBytes(9);
            assertEquals(4, header[3], "frame type SETTINGS");
            assertEquals(0, header[4], "expected the server's SETTINGS, not an ACK");
        }
    }

    @Test
    @Timeout(60)
    void renegotiationClosesTheConnection(@TempDir Path directory) throws Exception {
        try (GrpcOnlyServer server = new GrpcOnlyServer(directory);
                SSLSocket socket = server.connect("TLSv1.2")) {
            socket.getInputStream().readNBytes(9);
            try {
                socket.startHandshake();
                socket.getInputStream().readAllBytes();
            } catch (SSLException | SocketException e) {
                // Closed during the handshake. A connection that stays open times out instead.
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"TLSv1.2", "TLSv1.3"})
    @Timeout(60)
    void tlsRecordsMaySpanReads(String protocol, @TempDir Path directory) throws Exception {
        try (GrpcOnlyServer server = new GrpcOnlyServer(directory);
                SSLSocket socket = server.connect(protocol)) {
            // Frames of an unknown type, which the server ignores, and then a PING.
            write(socket, ("\0@\0x\0\0\0\0\0" + "a".repeat(16_384)).repeat(20));
            write(socket, "\0\0\10\6\0\0\0\0\0pingpong");

            StringBuilder received = new StringBuilder();
            while (!received.toString().endsWith("pingpong")) {
                received.append((char) new DataInputStream(socket.getInputStream()).readByte());
            }
        }
    }

    /** A gRPC-only TLS listener. */
    private static final class GrpcOnlyServer implements AutoCloseable {
        private final TlsContexts tls;
        private final HttpListener listener;
        private GrpcEndpoint endpoint;

        GrpcOnlyServer(Path directory) throws Exception {
            var certificateAndKey =
                    SelfSignedCertificates.loadOrGenerate(directory, List.of("127.0.0.1"), 1);
            tls = new TlsContexts(TlsConfig.forSelfSigned(certificateAndKey), TlsPolicy.DEFAULT);
            listener =
                    HttpListener.start(
                            MemberUrl.parse("https://127.0.0.1:0"),
                            HttpRouting.builder(),
                            Optional.empty(),
                            Optional.of(tls),
                            false,
                            this::installGrpcEndpoint);
        }

        private void installGrpcEndpoint(WebServerConfig.Builder config) {
            endpoint = GrpcEndpoint.install(config, List.of(), GrpcServerSettings.DEFAULTS);
        }

        /** Connects, and sends the client preface with an empty SETTINGS frame. */
        SSLSocket connect(String protocol) throws IOException {
            int port = listener.boundUrl().port();
            var socket =
                    (SSLSocket)
                            tls.clientContext().getSocketFactory().createSocket("127.0.0.1", port);
            socket.setEnabledProtocols(new String[] {protocol});
            socket.setSoTimeout(30_000);
            write(socket, Http2ConnectionSelector.PREFACE + "\0\0\0\4\0\0\0\0\0");
            return socket;
        }

        @Override
        public void close() {
            listener.close();
            endpoint.close();
        }
    }

    /** Reads a complete response and returns its status line. */
    private static String readStatusLine(Socket socket) throws IOException {
        StringBuilder response = new StringBuilder();
        while (!response.toString().endsWith("\r\n\r\nok")) {
            int next = socket.getInputStream().read();
            if (next < 0) return response + " <EOF>";
            response.append((char) next);
        }
        return response.substring(0, response.indexOf("\n") + 1);
    }

    private static void write(Socket socket, String text) throws IOException {
        socket.getOutputStream().write(text.getBytes(StandardCharsets.US_ASCII));
    }
}
