package io.quorate.api.http.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.helidon.webserver.http.HttpRouting;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.api.http.HttpHandler;
import io.quorate.api.http.memory.ServerMemory;
import io.quorate.api.tls.TlsConfig;
import io.quorate.api.tls.TlsContexts;
import io.quorate.api.tls.TlsPolicy;
import io.quorate.testing.Certificates;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Tests which connection a listener evicts when it is full. The clock stands still until the
 * connections under test are set up.
 */
@Timeout(60)
final class UnauthenticatedConnectionTest {
    private static final int MAX_CONNECTIONS = 3;

    private static TlsContexts mutualTls;

    private final AtomicLong nowNanos = new AtomicLong();
    private final List<Socket> sockets = new ArrayList<>();
    private final MemoryBudget budget = MemoryBudget.ofHeap(64 << 20);
    private HttpListener listener;

    /** Creates one certificate that is both the server's and the client's. */
    @BeforeAll
    static void createCertificate(@TempDir Path directory) throws Exception {
        var ca = new Certificates(directory);
        ca.issueForJdk("a");
        var certificate = Optional.of(Path.of(ca.certificate("a")));
        var key = Optional.of(Path.of(ca.key("a")));
        var config =
                new TlsConfig(
                        certificate,
                        key,
                        certificate,
                        key,
                        Optional.of(ca.caFile()),
                        true,
                        Optional.empty(),
                        List.of(),
                        List.of(),
                        false,
                        false);
        mutualTls = new TlsContexts(config, TlsPolicy.DEFAULT);
    }

    @AfterEach
    void close() throws IOException {
        for (Socket socket : sockets) socket.close();
        listener.close();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "GET / HTTP/1.1\r\nHo",
                "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 9\r\n\r\nabc"
            })
    void stalledClientLosesToOneThatHasCompletedARequest(String input) throws IOException {
        start("http", ServerMemory.Authenticator.NONE);
        Socket established = connect();
        assertServed(established);
        Socket stalled = connect();
        send(stalled, input);
        assertServed(connect());

        nowNanos.set(TimeUnit.MINUTES.toNanos(1));

        assertServed(connect());
        assertClosed(stalled);
        assertServed(established);
    }

    /** The input is nothing, or the start of a ClientHello. */
    @ParameterizedTest
    @ValueSource(strings = {"", "\u0016\u0003\u0001\u0002\u0000\u0001"})
    void stalledHandshakeLosesToAClientCertificate(String input) throws IOException {
        start(
                "https",
                new ServerMemory.Authenticator() {
                    @Override
                    public boolean isEnabled() {
                        return true;
                    }
                });
        Socket established = connectWithCertificate();
        assertServed(established);
        Socket stalled = connect();
        send(stalled, input);
        assertServed(connectWithCertificate());

        nowNanos.set(TimeUnit.MINUTES.toNanos(1));

        assertServed(connectWithCertificate());
        assertClosed(stalled);
        // It was evicted, and did not merely time out.
        assertEquals(1, budget.connections().rejectionCount());
        assertServed(established);
    }

    private void start(String scheme, ServerMemory.Authenticator authenticator) {
        listener =
                HttpListener.start(
                        ListenSocket.bind(MemberUrl.parse(scheme + "://127.0.0.1:0"), false),
                        HttpRouting.builder()
                                .get("/", (request, response) -> response.send("ok"))
                                .post(
                                        "/",
                                        (request, response) ->
                                                response.send(request.content().as(String.class))),
                        Optional.of(HttpHandler.NONE),
                        Optional.of(mutualTls),
                        new ServerMemory(
                                budget,
                                new ServerMemory.RequestClassifier() {},
                                authenticator,
                                nowNanos::get),
                        config -> config.maxTcpConnections(MAX_CONNECTIONS));
    }

    private Socket connect() throws IOException {
        Socket socket = new Socket("127.0.0.1", listener.boundUrl().port());
        socket.setSoTimeout(50_000);
        sockets.add(socket);
        return socket;
    }

    private Socket connectWithCertificate() throws IOException {
        return mutualTls
                .clientContext()
                .getSocketFactory()
                .createSocket(connect(), "127.0.0.1", listener.boundUrl().port(), true);
    }

    private static void send(Socket socket, String text) throws IOException {
        socket.getOutputStream().write(text.getBytes(ISO_8859_1));
    }

    private static void assertServed(Socket socket) throws IOException {
        send(socket, "GET / HTTP/1.1\r\nHost: a\r\n\r\n");
        StringBuilder response = new StringBuilder();
        while (!response.toString().endsWith("\r\n\r\nok")) {
            int next = socket.getInputStream().read();
            assertTrue(next >= 0, () -> "closed after: " + response);
            response.append((char) next);
        }
    }

    private static void assertClosed(Socket socket) throws IOException {
        try {
            socket.getInputStream().transferTo(OutputStream.nullOutputStream());
        } catch (SocketException reset) {
            // The listener had not read the input yet.
        }
    }
}
