package io.quorate.api.tls;

import static io.quorate.api.tls.TlsConfigs.issue;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.tls.x509.InsecureTrustManager;
import io.quorate.testing.Certificates;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.FutureTask;

import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLServerSocket;
import javax.net.ssl.SSLSocket;

/**
 * Uses the contexts of a transport as a plugin does that configures nothing, or the wrong thing.
 */
@ExtendWith(CryptoPluginExtension.class)
final class PeerSslContextTest {
    private static final String HERE = "127.0.0.1";
    private static final String ELSEWHERE = "192.0.2.9";

    /** BoringSSL reports NO_CERTIFICATE_SET or NO_SHARED_CIPHER. */
    private static final String NO_KEY =
            CryptoPluginExtension.PLUGIN.equals("conscrypt") ? ":NO_" : "handshake_failure";

    private Certificates authority;
    private SSLContext server;
    private SSLContext client;

    @BeforeEach
    void createContexts(@TempDir Path directory) throws Exception {
        authority = new Certificates(directory);
        server = contexts("server", HERE).peerServerContext();
        client = contexts("client", HERE).peerClientContext();
    }

    private TlsContexts contexts(String name, String host) throws Exception {
        return new TlsContexts(issue(authority, name, name, host), TlsPolicy.DEFAULT);
    }

    @ParameterizedTest
    @CsvSource({
        "192.0.2.9, 127.0.0.1,  1, not 192.0.2.9",
        "         , 127.0.0.1,  1, host name is unknown",
        "127.0.0.1, 192.0.2.9,  1, not 192.0.2.9",
        "127.0.0.1, 192.0.2.9, -1, not 192.0.2.9",
        "127.0.0.1, localhost,  1, IP address is unknown",
        "127.0.0.1,          , -1, IP address is unknown"
    })
    void engineRejectsAnotherOrAnUnknownAddress(
            String serverHost, String clientHost, int clientPort, String error) throws Exception {
        // Also leaves a session that must not be resumed.
        connect(client.createSSLEngine(HERE, 1), server.createSSLEngine(HERE, 1));
        assertRejected(
                error,
                client.createSSLEngine(serverHost, 1),
                server.createSSLEngine(clientHost, clientPort));
    }

    @Test
    void parametersCannotTurnOffHostVerification() {
        SSLEngine engine = client.createSSLEngine(ELSEWHERE, 1);
        var parameters = new SSLParameters();
        parameters.setEndpointIdentificationAlgorithm("");
        engine.setSSLParameters(parameters);
        assertRejected("not " + ELSEWHERE, engine, server.createSSLEngine(HERE, 1));
    }

    @ParameterizedTest
    @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
    void parametersCannotTurnOffClientAuthentication(String protocol) throws Exception {
        var parameters = new SSLParameters(null, new String[] {protocol});
        SSLEngine engine = server.createSSLEngine(HERE, 1);
        engine.setSSLParameters(parameters);
        assertRejected(NO_KEY, client.createSSLEngine(HERE, 1), engine);
        try (SSLServerSocket listener = listen()) {
            listener.setSSLParameters(parameters);
            assertFalse(connects(listener));
        }
    }

    @Test
    void clientContextIsNoServerWithoutChecks() {
        assertRejected(
                NO_KEY, client.createSSLEngine(HERE, 1), client.createSSLEngine(ELSEWHERE, 1));
    }

    @ParameterizedTest
    @ValueSource(strings = {"server", "client"})
    void socketsCheckTheCurrentCertificateOfEachEnd(String end) throws Exception {
        try (SSLServerSocket listener = listen()) {
            assertTrue(connects(listener));
            issue(authority, end, end, ELSEWHERE);
            assertFalse(connects(listener));
        }
    }

    @Test
    void everyObjectStartsWithTheConfiguredVersions() throws Exception {
        var contexts =
                new TlsContexts(issue(authority, "a", "a"), new TlsPolicy("TLS1.3", "", List.of()));
        String[] expected = {"TLSv1.3"};
        for (SSLContext context :
                List.of(contexts.peerServerContext(), contexts.peerClientContext())) {
            assertArrayEquals(expected, context.getDefaultSSLParameters().getProtocols());
            assertArrayEquals(expected, context.createSSLEngine().getEnabledProtocols());
            try (var socket = (SSLSocket) context.getSocketFactory().createSocket();
                    var listener =
                            (SSLServerSocket)
                                    context.getServerSocketFactory().createServerSocket()) {
                assertArrayEquals(expected, socket.getEnabledProtocols());
                assertArrayEquals(expected, listener.getEnabledProtocols());
            }
        }
    }

    /** The end that is not under test uses the JDK, which can renegotiate. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void renegotiationEndsTheConnection(boolean serverIsUnderTest) throws Exception {
        TlsConfig files = issue(authority, "other", "other", HERE);
        SSLContext other =
                CryptoPluginExtension.jdkContext(
                        CryptoPluginExtension.readKeys(
                                files.certificate().orElseThrow(), files.key().orElseThrow()),
                        new InsecureTrustManager());
        try (ServerSocket listener =
                        (serverIsUnderTest ? server : other)
                                .getServerSocketFactory()
                                .createServerSocket(0, 1, InetAddress.ofLiteral(HERE));
                Socket clientEnd =
                        (serverIsUnderTest ? other : client)
                                .getSocketFactory()
                                .createSocket(HERE, listener.getLocalPort());
                Socket serverEnd = listener.accept()) {
            var tested = (SSLSocket) (serverIsUnderTest ? serverEnd : clientEnd);
            var initiator = (SSLSocket) (serverIsUnderTest ? clientEnd : serverEnd);
            initiator.setEnabledProtocols(new String[] {"TLSv1.2"});
            var echo =
                    new FutureTask<Void>(() -> {
                        try (tested) {
                            TlsProvider.handshake(tested);
                            tested.getInputStream().transferTo(tested.getOutputStream());
                        }
                        return null;
                    });
            Thread.ofVirtual().start(echo);
            roundTrip(initiator);
            assertThrows(
                    IOException.class,
                    () -> {
                        initiator.startHandshake();
                        // The reads drive the two round trips of a handshake.
                        for (int i = 0; i < 4; i++) roundTrip(initiator);
                    });
        }
    }

    private static void roundTrip(Socket socket) throws IOException {
        socket.getOutputStream().write(1);
        if (socket.getInputStream().read() != 1) throw new EOFException();
    }

    private SSLServerSocket listen() throws IOException {
        return (SSLServerSocket)
                server.getServerSocketFactory()
                        .createServerSocket(0, 1, InetAddress.ofLiteral(HERE));
    }

    private boolean connects(ServerSocket listener) throws Exception {
        var serverEnd = new FutureTask<>(() -> exchangesAByte(listener.accept()));
        Thread.ofVirtual().start(serverEnd);
        boolean connected =
                exchangesAByte(
                        client.getSocketFactory().createSocket(HERE, listener.getLocalPort()));
        assertEquals(connected, serverEnd.get());
        return connected;
    }

    private static boolean exchangesAByte(Socket socket) throws IOException {
        try {
            socket.getOutputStream().write(1);
            return socket.getInputStream().read() == 1;
        } catch (IOException e) {
            return false;
        } finally {
            socket.close();
        }
    }

    private static void assertRejected(String error, SSLEngine clientEnd, SSLEngine serverEnd) {
        String message =
                TlsProvider.describe(
                        assertThrows(SSLException.class, () -> connect(clientEnd, serverEnd)));
        assertTrue(message.contains(error), message);
    }

    /** Performs a handshake in memory, and requires that data arrives. */
    static void connect(SSLEngine clientEnd, SSLEngine serverEnd) throws SSLException {
        clientEnd.setUseClientMode(true);
        serverEnd.setUseClientMode(false);
        finish(clientEnd, serverEnd);
    }

    /** Completes a handshake, and exchanges some data. */
    static void finish(SSLEngine clientEnd, SSLEngine serverEnd) throws SSLException {
        ByteBuffer toServer = ByteBuffer.allocate(1 << 16);
        ByteBuffer toClient = ByteBuffer.allocate(1 << 16);
        int received = 0;
        for (int i = 0; i < 30; i++) {
            received += step(clientEnd, toClient, toServer) + step(serverEnd, toServer, toClient);
        }
        assertTrue(received > 0);
    }

    private static int step(SSLEngine engine, ByteBuffer in, ByteBuffer out) throws SSLException {
        engine.wrap(ByteBuffer.allocate(1), out);
        int received = engine.unwrap(in.flip(), ByteBuffer.allocate(1 << 16)).bytesProduced();
        in.compact();
        Runnable task = engine.getDelegatedTask();
        if (task != null) task.run();
        return received;
    }
}
