package io.quorate.api.listener;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.helidon.webserver.WebServerConfig;
import io.helidon.webserver.http.HttpRouting;
import io.quorate.api.grpc.ConnectionSettings;
import io.quorate.api.grpc.HttpCalls;
import io.quorate.api.grpc.Traffic;
import io.quorate.api.text.MemberUrl;
import io.quorate.api.tls.SelfSigned;
import io.quorate.api.tls.TlsContexts;
import io.quorate.api.tls.TlsFiles;
import io.quorate.api.tls.TlsRange;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;

final class ListenerTest {
    /** With Nagle's algorithm one answer in some hundred came 40 ms late. */
    @Test
    void answersDoNotWaitForAcknowledgements() {
        var config = Listener.builder(HttpRouting.builder()).buildPrototype();
        assertTrue(config.connectionOptions().tcpNoDelay());
    }

    /** The web server only logs that; a member went on and said that it serves its clients. */
    @Test
    @Tag("EX-10")
    void anAddressThatWasTakenMeanwhileIsRefusedInEtcdsWords() throws IOException {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            String address = "127.0.0.1:" + taken.getLocalPort();
            MemberUrl url = MemberUrl.parse("http://" + address);
            ConfigException refused =
                    assertThrows(
                            ConfigException.class,
                            () ->
                                    Listener.start(
                                            url,
                                            HttpRouting.builder(),
                                            Optional.empty(),
                                            false,
                                            config -> {}));
            assertEquals(
                    "listen tcp " + address + ": bind: address already in use",
                    refused.getMessage());
        }
    }

    @Test
    @Tag("HT-23")
    @Timeout(60)
    void aClientThatNeverEndsItsRequestHeadIsDisconnected() throws Exception {
        assertEquals(Duration.ofMinutes(5), Listener.READ_HEAD);
        MemberUrl any = MemberUrl.parse("http://127.0.0.1:0");
        try (Listener listener =
                        Listener.start(
                                any,
                                HttpRouting.builder().get("/", (to, answer) -> answer.send("ok")),
                                Optional.of(HttpCalls.NONE),
                                Optional.empty(),
                                false,
                                Duration.ofMillis(1500),
                                config -> {});
                Socket slow = new Socket("127.0.0.1", listener.bound().port());
                Socket quick = new Socket("127.0.0.1", listener.bound().port())) {
            slow.setSoTimeout(50_000);
            quick.setSoTimeout(50_000);
            for (int request = 0; request < 2; request++) {
                // Between two requests one may wait.
                if (request == 1) assertEquals(-1, slow.getInputStream().read());
                write(quick, "GET / HTTP/1.1\r\nHost: x\r\n\r\n");
                if (request == 0) write(slow, "GET / HTTP/1.1\r\nHost: x\r\n");
                assertEquals("HTTP/1.1 200 OK\r\n", firstLine(quick));
            }
        }
    }

    /** Helidon discards a write that precedes the TLS handshake. */
    @Test
    @Timeout(60)
    void grpcOnlyTlsListenerSendsItsSettingsFirst(@TempDir Path directory) throws Exception {
        try (GrpcOnly server = new GrpcOnly(directory);
                SSLSocket socket = server.connect("TLSv1.3")) {
            byte[] header = socket.getInputStream().readNBytes(9);
            assertEquals(4, header[3], "frame type SETTINGS");
            assertEquals(0, header[4], "the server's own, not an acknowledgement");
        }
    }

    @Test
    @Timeout(60)
    void renegotiationClosesTheConnection(@TempDir Path directory) throws Exception {
        try (GrpcOnly server = new GrpcOnly(directory);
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

    /** A TLS listener that serves nothing but gRPC. */
    private static final class GrpcOnly implements AutoCloseable {
        private final TlsContexts tls;
        private final Listener listener;
        private GrpcMount mount;

        GrpcOnly(Path directory) throws Exception {
            var pair = SelfSigned.in(directory, List.of("127.0.0.1"), 1);
            tls = new TlsContexts(TlsFiles.of(pair), TlsRange.DEFAULT);
            listener =
                    Listener.start(
                            MemberUrl.parse("https://127.0.0.1:0"),
                            HttpRouting.builder(),
                            Optional.empty(),
                            Optional.of(tls),
                            false,
                            this::install);
        }

        private void install(WebServerConfig.Builder config) {
            mount = GrpcMount.install(config, List.of(), ConnectionSettings.DEFAULTS, Traffic.NONE);
        }

        /** Connects, and sends the client preface with an empty SETTINGS frame. */
        SSLSocket connect(String protocol) throws IOException {
            int port = listener.bound().port();
            var socket =
                    (SSLSocket) tls.client().getSocketFactory().createSocket("127.0.0.1", port);
            socket.setEnabledProtocols(new String[] {protocol});
            socket.setSoTimeout(30_000);
            write(socket, GrpcConnectionSelector.PREFACE + "\0\0\0\4\0\0\0\0\0");
            return socket;
        }

        @Override
        public void close() {
            listener.close();
            mount.close();
        }
    }

    /** The first line of an answer, of which the rest is read too. */
    private static String firstLine(Socket socket) throws IOException {
        StringBuilder answer = new StringBuilder();
        while (!answer.toString().endsWith("\r\n\r\nok")) {
            int next = socket.getInputStream().read();
            if (next < 0) return answer + " and the end";
            answer.append((char) next);
        }
        return answer.substring(0, answer.indexOf("\n") + 1);
    }

    private static void write(Socket socket, String text) throws IOException {
        socket.getOutputStream().write(text.getBytes(StandardCharsets.US_ASCII));
    }
}
