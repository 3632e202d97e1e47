package io.quorate.discovery.token;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.http.HttpClient;
import io.quorate.api.http.TlsLayer;
import io.quorate.spi.discovery.DiscoveryException;
import io.quorate.spi.discovery.Founders;
import io.quorate.spi.discovery.tck.Asking;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** What is said to a server of the v2 API, and how its answers are taken. */
@Timeout(60)
class UrlDiscoveryTest {
    private static final String SIZE =
            "200 OK\n{\"node\":{\"key\":\"/t/_config/size\",\"value\":\"%s\"}}";
    private static final String A = node("1", "a=http://a:1", 7);

    private CannedServer server;
    private String self;

    @BeforeEach
    void open() throws IOException {
        server = new CannedServer();
        self = Long.toHexString(member().memberId(server.url() + "/t"));
        server.answer("GET /t/_config/size", SIZE.formatted("2"));
    }

    @AfterEach
    void close() throws IOException {
        server.close();
    }

    private static String node(String id, String value, int created) {
        return "{\"key\":\"/t/%s\",\"value\":\"%s\",\"createdIndex\":%d}"
                .formatted(id, value, created);
    }

    private static String directory(String... nodes) {
        return "200 OK\n{\"action\":\"get\",\"node\":{\"key\":\"/t\",\"dir\":true,\"nodes\":[%s]}}"
                .formatted(String.join(",", nodes));
    }

    private String put() {
        return "PUT /t/" + self + "?prevExist=false value=b%3Dhttp%3A%2F%2Fb%3A1";
    }

    @Test
    @Tag("DS-02")
    @Tag("DS-08")
    void aMemberRegistersAndTakesTheWholeUrlForItsToken() {
        String own = node(self, "b=http://b:1", 8);
        server.answer("GET /t", directory(A));
        server.answer(put(), "201 Created\n{\"action\":\"create\",\"node\":" + own + "}");
        server.onPut(() -> server.answer("GET /t", directory(own, A)));
        Founders founders = find();
        assertEquals("a=http://a:1,b=http://b:1", founders.toString());
        assertEquals(server.url() + "/t", founders.token());
    }

    /** A start that was cut off has registered already. */
    @Test
    @Tag("DS-05")
    void anIdThatIsTakenIsEitherTheMembersOwnOrRefused() {
        String exists =
                "412 Precondition Failed\n{\"errorCode\":105,\"message\":\"Key already exists\"}";
        server.answer("GET /t", directory(A, node(self, "b=http://b:1", 8)));
        server.answer(put(), exists);
        server.answer("GET /t/" + self, "200 OK\n{\"node\":" + node(self, "b=http://b:1", 8) + "}");
        assertEquals("a=http://a:1,b=http://b:1", find().toString());
        server.answer("GET /t/" + self, "200 OK\n{\"node\":" + node(self, "c=http://b:1", 8) + "}");
        String taken = refused();
        assertTrue(taken.contains("(discovery: found duplicate id)"), taken);
    }

    @Test
    @Tag("DS-05")
    void aTokenThatIsNoneIsRefused() {
        server.answer(
                "GET /t/_config/size",
                "404 Not Found\n{\"errorCode\":100,\"message\":\"Key not found\",\"index\":5}");
        String unknown = refused();
        assertTrue(
                unknown.endsWith(
                        "(discovery: size key not found); say how many members the cluster"
                                + " shall have: curl -X PUT "
                                + server.url()
                                + "/t/_config/size -d value=3"),
                unknown);
        server.answer("GET /t/_config/size", "200 OK\n<html>Welcome</html>");
        String page = refused();
        assertTrue(page.contains("(discovery: bad discovery endpoint)"), page);
    }

    @Test
    @Tag("DS-07")
    @Tag("SD-17")
    void aProxyIsAskedInThePlaceOfTheService() {
        String url = "http://stack_discovery.invalid/t";
        var plugin = new UrlDiscoveryProvider();
        Map<String, String> settings = Map.of("url", url, "proxy", server.url());
        Asking asking = Asking.of("b", List.of("http://b:1"), plugin, settings);
        self = Long.toHexString(asking.memberId(url));
        String own = node(self, "b=http://b:1", 8);
        server.answer("GET " + url + "/_config/size", SIZE.formatted("2"));
        server.answer("GET " + url, directory(A, own));
        server.answer(put().replace("PUT /t", "PUT " + url), "201 Created\n{\"node\":" + own + "}");
        assertEquals("a=http://a:1,b=http://b:1", plugin.find(asking).toString());
    }

    @Test
    void redirectsAreFollowedWithTheSameMethodAndBody() {
        String own = node(self, "b=http://b:1", 8);
        String moved = "307 Temporary Redirect\r\nLocation: %s\n";
        server.answer("GET /t", moved.formatted(server.url() + "/u"));
        server.answer("GET /u", directory(A));
        server.answer(put(), moved.formatted("/u/self"));
        server.answer(
                "PUT /u/self value=b%3Dhttp%3A%2F%2Fb%3A1", "201 Created\n{\"node\":" + own + "}");
        server.onPut(() -> server.answer("GET /u", directory(own, A)));
        assertEquals("a=http://a:1,b=http://b:1", find().toString());
    }

    /** The machine of a service that loses its power closes no connection. */
    @Test
    @Tag("DS-06")
    void aWaitWhoseAnswerHasBegunEndsInTime() throws Exception {
        try (ServerSocket service = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Thread.ofVirtual().start(() -> beginAnAnswer(service));
            String url = "http://127.0.0.1:" + service.getLocalPort() + "/t";
            var client = new HttpClient(TlsLayer.DEFAULT, Duration.ofSeconds(30), 1);
            try (var registry = new HttpRegistry(client, url, Duration.ofSeconds(1))) {
                assertTimeoutPreemptively(Duration.ofSeconds(40), () -> registry.awaitChange(7));
            }
        }
    }

    private static void beginAnAnswer(ServerSocket service) {
        String head = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n";
        try (Socket client = service.accept()) {
            client.getInputStream().read();
            client.getOutputStream().write(head.getBytes(StandardCharsets.US_ASCII));
            client.getInputStream().readAllBytes();
        } catch (IOException e) {
            // The client has given up, as it should.
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "t", "ftp://a/t", "http:///t", "http://a:sesame@b/t", "http://a b"})
    void aUrlThatIsNoneIsRefusedWithoutTellingIt(String url) {
        var plugin = new UrlDiscoveryProvider();
        Asking asking = Asking.of("b", List.of("http://b:1"), plugin, Map.of("url", url));
        String message =
                assertThrows(DiscoveryException.class, () -> plugin.find(asking)).getMessage();
        assertTrue(message.startsWith("--discovery must be a URL such as "), message);
    }

    private Founders find() {
        return new UrlDiscoveryProvider().find(member());
    }

    private Asking member() {
        return Asking.of(
                "b",
                List.of("http://b:1"),
                new UrlDiscoveryProvider(),
                Map.of("url", server.url() + "/t"));
    }

    private String refused() {
        return assertThrows(DiscoveryException.class, this::find).getMessage();
    }
}
