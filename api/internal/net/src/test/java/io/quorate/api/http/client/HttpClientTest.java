package io.quorate.api.http.client;

import static io.quorate.api.http.client.ScriptedServer.OK;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.InvalidValueException;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.tls.ClientSslContexts;
import io.quorate.testing.Certificates;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.EOFException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.ConnectException;
import java.net.ProtocolException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;

@Timeout(120)
class HttpClientTest {
    private static final Duration LONG_TIMEOUT = Duration.ofMinutes(10);
    private static final Duration SHORT_TIMEOUT = Duration.ofMillis(100);
    private static final Request GET = Request.of("GET", "/a?b", LONG_TIMEOUT);
    private static final int POOL_SIZE = 2;

    private static SSLContext serverContext;
    private static TlsLayer trustingTls;

    @TempDir Path directory;
    private final HttpClient client = new HttpClient(trustingTls, LONG_TIMEOUT, POOL_SIZE);
    private ScriptedServer server;

    @BeforeAll
    static void createCertificateForLocalhost(@TempDir Path keyDirectory) throws Exception {
        var ca = new Certificates(keyDirectory);
        ca.issueForDnsNames("a", "localhost");
        serverContext = ca.sslContext("a");
        trustingTls =
                TlsLayer.of(
                        () ->
                                ClientSslContexts.create(
                                        Optional.of(ca.caFile()),
                                        Optional.empty(),
                                        Optional.empty(),
                                        false),
                        Optional.empty());
    }

    @AfterEach
    void close() throws IOException {
        client.close();
        if (server != null) server.close();
    }

    private MemberUrl startServer(String scheme, ScriptedServer.Script script) throws IOException {
        boolean secure = scheme.endsWith("s");
        server =
                new ScriptedServer(
                        scheme,
                        directory,
                        (scriptedServer, socket) ->
                                script.serve(scriptedServer, secure ? wrapInTls(socket) : socket));
        return server.url;
    }

    private static Socket wrapInTls(Socket socket) throws IOException {
        var tlsSocket =
                (SSLSocket) serverContext.getSocketFactory().createSocket(socket, "a", 0, true);
        tlsSocket.setUseClientMode(false);
        return tlsSocket;
    }

    @ParameterizedTest
    @ValueSource(strings = {"http", "https", "unix", "unixs"})
    void sequentialRequestsShareOneConnection(String scheme) throws IOException {
        MemberUrl url =
                startServer(
                        scheme,
                        (scriptedServer, socket) -> scriptedServer.respondToAll(socket, OK));
        for (int i = 0; i < 20; i++) assertEquals("ok", client.send(url, GET).text());
        assertEquals(1, server.connections.size());
    }

    @Test
    void concurrentRequestsStayWithinThePoolLimit() throws Exception {
        MemberUrl url =
                startServer(
                        "http",
                        (scriptedServer, socket) -> scriptedServer.respondToAll(socket, OK));
        List<Future<Response>> responses = new ArrayList<>();
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (int i = 0; i < 200; i++) {
                responses.add(threads.submit(() -> client.send(url, GET)));
            }
        }
        for (Future<Response> response : responses) assertEquals("ok", response.get().text());
        assertTrue(server.connections.size() <= POOL_SIZE, server.connections::toString);
    }

    @Test
    void getKeepsItsBodyAndChunkedResponseIsDecoded() throws Exception {
        String chunkedResponse =
                "HTTP/1.1 404 No\r\nX-A: b\r\nTransfer-Encoding: chunked\r\n\r\n"
                        + "1\r\nn\r\n1\r\no\r\n0\r\n\r\n";
        MemberUrl url =
                startServer(
                        "http",
                        (scriptedServer, socket) ->
                                scriptedServer.respondToAll(socket, chunkedResponse));
        Request request = GET.withBody("application/json", "{}".getBytes(StandardCharsets.UTF_8));

        Response response = client.send(url, request);

        assertEquals(
                "GET /a?b HTTP/1.1\r\nHost: %s\r\nContent-Type: application/json\r\nContent-Length: 2\r\n\r\n{}"
                        .formatted(url.hostPort()),
                server.requests.take());
        assertEquals(404, response.status());
        assertEquals(Optional.of("b"), response.header("x-A"));
        assertEquals("no", response.text());
    }

    @Test
    void lineBreaksCannotInjectHeaders() throws Exception {
        MemberUrl url =
                startServer(
                        "http",
                        (scriptedServer, socket) -> scriptedServer.respondToAll(socket, OK));
        client.send(url, GET.withHeader("A", "b\r\nC: d"));
        assertEquals(4, server.requests.take().lines().count());
        assertThrows(
                IllegalArgumentException.class, () -> Request.of("GET", "/\r\nC:d", LONG_TIMEOUT));
    }

    @ParameterizedTest
    @ValueSource(strings = {"http", "https", "unix", "unixs"})
    void connectionClosedByTheServerIsReplaced(String scheme) throws IOException {
        MemberUrl url =
                startServer(scheme, (scriptedServer, socket) -> scriptedServer.respond(socket, OK));
        for (int i = 0; i < 3; i++) assertEquals("ok", client.send(url, GET).text());
        assertEquals("ok", client.send(url, Request.of("POST", "/", LONG_TIMEOUT)).text());
        assertEquals(4, server.requests.size());
    }

    @Test
    void nonIdempotentRequestIsNotRetriedWhenItsResponseIsLost() throws IOException {
        MemberUrl url =
                startServer(
                        "http",
                        (scriptedServer, socket) -> {
                            if (scriptedServer.requests.isEmpty()) {
                                scriptedServer.respond(socket, OK);
                            }
                            scriptedServer.respond(socket, "");
                        });
        client.send(url, GET);
        assertThrows(
                EOFException.class, () -> client.send(url, Request.of("POST", "/", LONG_TIMEOUT)));
        assertEquals(2, server.requests.size());
    }

    @ParameterizedTest
    @ValueSource(strings = {"http", "https", "unix", "unixs"})
    void eachTimeoutAppliesToUnresponsiveServer(String scheme) throws IOException {
        server =
                new ScriptedServer(
                        scheme,
                        directory,
                        (scriptedServer, socket) -> socket.getInputStream().readAllBytes());
        for (Request request :
                List.of(
                        Request.of("GET", "/", SHORT_TIMEOUT),
                        GET.withHeaderTimeout(SHORT_TIMEOUT),
                        GET.withReadTimeout(SHORT_TIMEOUT))) {
            assertThrows(SocketTimeoutException.class, () -> client.send(server.url, request));
        }
    }

    @Test
    void timeoutAppliesToEndlessResponse() throws IOException {
        MemberUrl url =
                startServer(
                        "http",
                        (scriptedServer, socket) -> {
                            byte[] interimResponse =
                                    "HTTP/1.1 102 Wait\r\n\r\n".getBytes(StandardCharsets.UTF_8);
                            while (true) socket.getOutputStream().write(interimResponse);
                        });
        assertThrows(
                SocketTimeoutException.class,
                () -> client.send(url, Request.of("GET", "/", SHORT_TIMEOUT)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"http", "https", "unix"})
    void interruptAbortsRequestAndReleasesPoolSlot(String scheme) throws Exception {
        MemberUrl url =
                startServer(
                        scheme,
                        (scriptedServer, socket) -> scriptedServer.respondToAll(socket, ""));
        for (int round = 0; round < 2; round++) {
            List<Thread> threads = new ArrayList<>();
            List<CompletableFuture<Object>> outcomes = new ArrayList<>();
            for (int i = 0; i < POOL_SIZE; i++) {
                var outcome = new CompletableFuture<>();
                outcomes.add(outcome);
                threads.add(
                        Thread.ofPlatform()
                                .start(() -> {
                                    try {
                                        outcome.complete(client.send(url, GET));
                                    } catch (IOException e) {
                                        outcome.complete(e);
                                    }
                                }));
                server.requests.take();
            }
            var poolTimeout =
                    assertThrows(
                            SocketTimeoutException.class,
                            () -> client.send(url, Request.of("GET", "/", SHORT_TIMEOUT)));
            assertTrue(
                    poolTimeout.getMessage().contains("free connection"), poolTimeout::getMessage);
            threads.forEach(Thread::interrupt);
            for (var outcome : outcomes) {
                assertEquals(InterruptedIOException.class, outcome.get().getClass());
            }
        }
    }

    static List<String> invalidResponses() {
        return List.of(
                "SSH-2.0-OpenSSH_9.2\r\n",
                "HTTP/1.1 0 None\r\n\r\n",
                "HTTP/1.1 200 OK\r\nno colon\r\n\r\n",
                "HTTP/1.1 200 OK\r\nContent-Length: x\r\n\r\n",
                "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nx\r\n",
                "HTTP/1.1 200 OK\r\nContent-Length: 99999999999\r\n\r\n12345",
                "HTTP/1.1 200 OK\r\n\r\n12345",
                "HTTP/1.1 200 OK\r\n" + "A: b\r\n".repeat(200),
                "HTTP/1.1 200 OK\r\nA: " + "b".repeat(40_000));
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("invalidResponses")
    void malformedOrOversizedResponseIsRejected(String response) throws IOException {
        MemberUrl url =
                startServer(
                        "http",
                        (scriptedServer, socket) -> scriptedServer.respondToAll(socket, response));
        assertThrows(ProtocolException.class, () -> client.send(url, GET.withMaxResponseBytes(4)));
    }

    @Test
    void truncatedBodyIsAnError() throws IOException {
        String truncatedResponse = OK.substring(0, OK.length() - 1);
        MemberUrl url =
                startServer(
                        "http",
                        (scriptedServer, socket) ->
                                scriptedServer.respond(socket, truncatedResponse));
        assertThrows(EOFException.class, () -> client.send(url, GET));
    }

    @ParameterizedTest
    @ValueSource(strings = {"http", "unix"})
    void missingServerIsAConnectFailure(String scheme) {
        String address = scheme.equals("unix") ? directory + "/none" : "127.0.0.1:1";
        MemberUrl url = MemberUrl.parse(scheme + "://" + address);
        assertThrows(ConnectException.class, () -> client.send(url, GET));
    }

    @Test
    void untrustedCertificateAndWrongHostAreRejected() throws IOException {
        MemberUrl url =
                startServer(
                        "https",
                        (scriptedServer, socket) -> scriptedServer.respondToAll(socket, OK));
        MemberUrl urlWithIpAddress = MemberUrl.of("https", "127.0.0.1", url.port());
        assertThrows(SSLException.class, () -> client.send(urlWithIpAddress, GET));
        try (var defaultTlsClient = new HttpClient(TlsLayer.DEFAULT, LONG_TIMEOUT, 1)) {
            assertThrows(SSLException.class, () -> defaultTlsClient.send(url, GET));
        }
        assertEquals(0, server.requests.size());
    }

    @Test
    void proxyReceivesAbsoluteTargetsAndTunnelsTls() throws Exception {
        MemberUrl proxy =
                startServer(
                        "http",
                        (scriptedServer, socket) -> {
                            if (scriptedServer.connections.size() == 1) {
                                scriptedServer.respondToAll(socket, OK);
                            }
                            scriptedServer.respond(socket, "HTTP/1.1 200 OK\r\n\r\n");
                            scriptedServer.respondToAll(wrapInTls(socket), OK);
                        });
        try (var proxiedClient = new HttpClient(trustingTls, LONG_TIMEOUT, 1, Optional.of(proxy))) {
            assertEquals("ok", proxiedClient.send(MemberUrl.parse("http://a_b:80"), GET).text());
            assertEquals(
                    "ok", proxiedClient.send(MemberUrl.parse("https://localhost:1"), GET).text());
        }
        assertEquals(
                List.of(
                        "GET http://a_b/a?b HTTP/1.1\r\nHost: a_b\r\n\r\n",
                        "CONNECT localhost:1 HTTP/1.1\r\nHost: localhost:1\r\n\r\n",
                        "GET /a?b HTTP/1.1\r\nHost: localhost:1\r\n\r\n"),
                List.copyOf(server.requests));
    }

    @Test
    void closeFailsInFlightAndSubsequentRequests() throws Exception {
        MemberUrl url =
                startServer(
                        "http",
                        (scriptedServer, socket) -> scriptedServer.respondToAll(socket, ""));
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            Future<Response> pendingResponse = threads.submit(() -> client.send(url, GET));
            server.requests.take();
            client.close();
            assertInstanceOf(
                    IOException.class,
                    assertThrows(Exception.class, pendingResponse::get).getCause());
        }
        assertThrows(IOException.class, () -> client.send(url, GET));
    }

    @ParameterizedTest
    @CsvSource({
        "http://stack_etcd1, http://stack_etcd1:80, /x",
        "https://u:p@[::1]/a%20b/#f, https://[::1]:443, /a%20b/x",
        "http://a:2379/, http://a:2379, /x",
        "unix://localhost:2379, unix://localhost:2379, /x"
    })
    void urlIsSplitIntoOriginAndTarget(String text, String origin, String target) {
        HttpUrl url = HttpUrl.parse(text);
        assertEquals(origin, url.origin().text());
        assertEquals(target, url.resolve("/x"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "ftp://a", "http:///a", "http://a:65536", "http://a:99999999999"})
    void invalidUrlIsRejected(String text) {
        assertThrows(InvalidValueException.class, () -> HttpUrl.parse(text));
    }
}
