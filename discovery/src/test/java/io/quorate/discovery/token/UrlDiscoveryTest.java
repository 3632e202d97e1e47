package io.quorate.discovery.token;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.http.client.HttpClient;
import io.quorate.api.http.client.TlsLayer;
import io.quorate.spi.discovery.DiscoveryException;
import io.quorate.spi.discovery.InitialCluster;
import io.quorate.spi.discovery.tck.TestDiscoveryEnv;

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

/** Tests the requests sent to a v2 keys API, and the handling of its responses. */
@Timeout(60)
class UrlDiscoveryTest {
    private static final String SIZE_RESPONSE =
            "200 OK\n{\"node\":{\"key\":\"/t/_config/size\",\"value\":\"%s\"}}";
    private static final String MEMBER_A_JSON = nodeJson("1", "a=http://a:1", 7);

    private StubHttpServer server;
    private String localId;

    @BeforeEach
    void startServer() throws IOException {
        server = new StubHttpServer();
        localId = Long.toHexString(memberEnv().memberId(server.url() + "/t"));
        server.stub("GET /t/_config/size", SIZE_RESPONSE.formatted("2"));
    }

    @AfterEach
    void stopServer() throws IOException {
        server.close();
    }

    private static String nodeJson(String id, String value, int createdIndex) {
        return "{\"key\":\"/t/%s\",\"value\":\"%s\",\"createdIndex\":%d}"
                .formatted(id, value, createdIndex);
    }

    private static String directoryResponse(String... nodes) {
        return "200 OK\n{\"action\":\"get\",\"node\":{\"key\":\"/t\",\"dir\":true,\"nodes\":[%s]}}"
                .formatted(String.join(",", nodes));
    }

    private String registerRequest() {
        return "PUT /t/" + localId + "?prevExist=false value=b%3Dhttp%3A%2F%2Fb%3A1";
    }

    @Test
    @Tag("DS-02")
    @Tag("DS-08")
    void memberRegistersAndUsesUrlAsClusterToken() {
        String localNode = nodeJson(localId, "b=http://b:1", 8);
        server.stub("GET /t", directoryResponse(MEMBER_A_JSON));
        server.stub(
                registerRequest(),
                "201 Created\n{\"action\":\"create\",\"node\":" + localNode + "}");
        server.onPut(() -> server.stub("GET /t", directoryResponse(localNode, MEMBER_A_JSON)));
        InitialCluster cluster = discover();
        assertEquals("a=http://a:1,b=http://b:1", cluster.toString());
        assertEquals(server.url() + "/t", cluster.token());
    }

    @Test
    @Tag("DS-03")
    void membersAreOrderedByCreatedIndex() {
        String localNode = nodeJson(localId, "b=http://b:1", 8);
        server.stub(
                "GET /t",
                directoryResponse(nodeJson("0", "c=http://c:1", 9), MEMBER_A_JSON, localNode));
        server.stub(registerRequest(), "201 Created\n{\"node\":" + localNode + "}");
        assertEquals("a=http://a:1,b=http://b:1", discover().toString());
    }

    @Test
    @Tag("DS-05")
    void tokenWithoutDirectoryIsRejected() {
        server.stub("GET /t", "404 Not Found\n{\"errorCode\":100,\"message\":\"Key not found\"}");
        String message = discoveryErrorMessage();
        assertTrue(message.contains("(discovery: token not found)"), message);
    }

    /** An earlier, interrupted start may already have registered the member. */
    @Test
    @Tag("DS-05")
    void existingIdIsAcceptedOnlyWithSameValue() {
        String keyExistsResponse =
                "412 Precondition Failed\n{\"errorCode\":105,\"message\":\"Key already exists\"}";
        server.stub(
                "GET /t", directoryResponse(MEMBER_A_JSON, nodeJson(localId, "b=http://b:1", 8)));
        server.stub(registerRequest(), keyExistsResponse);
        server.stub(
                "GET /t/" + localId,
                "200 OK\n{\"node\":" + nodeJson(localId, "b=http://b:1", 8) + "}");
        assertEquals("a=http://a:1,b=http://b:1", discover().toString());
        server.stub(
                "GET /t/" + localId,
                "200 OK\n{\"node\":" + nodeJson(localId, "c=http://b:1", 8) + "}");
        String message = discoveryErrorMessage();
        assertTrue(message.contains("(discovery: found duplicate id)"), message);
    }

    @Test
    @Tag("DS-05")
    void unknownTokenOrInvalidEndpointIsRejected() {
        server.stub(
                "GET /t/_config/size",
                "404 Not Found\n{\"errorCode\":100,\"message\":\"Key not found\",\"index\":5}");
        String unknownTokenError = discoveryErrorMessage();
        assertTrue(
                unknownTokenError.endsWith(
                        "(discovery: size key not found); set the cluster size: curl -X PUT "
                                + server.url()
                                + "/t/_config/size -d value=3"),
                unknownTokenError);
        server.stub("GET /t/_config/size", "200 OK\n<html>Welcome</html>");
        String htmlError = discoveryErrorMessage();
        assertTrue(htmlError.contains("(discovery: bad discovery endpoint)"), htmlError);
    }

    @Test
    @Tag("DS-07")
    @Tag("SD-17")
    void requestsGoThroughConfiguredProxy() {
        String url = "http://stack_discovery.invalid/t";
        var plugin = new UrlDiscoveryProvider();
        Map<String, String> settings = Map.of("url", url, "proxy", server.url());
        TestDiscoveryEnv env = TestDiscoveryEnv.of("b", List.of("http://b:1"), plugin, settings);
        localId = Long.toHexString(env.memberId(url));
        String localNode = nodeJson(localId, "b=http://b:1", 8);
        server.stub("GET " + url + "/_config/size", SIZE_RESPONSE.formatted("2"));
        server.stub("GET " + url, directoryResponse(MEMBER_A_JSON, localNode));
        server.stub(
                registerRequest().replace("PUT /t", "PUT " + url),
                "201 Created\n{\"node\":" + localNode + "}");
        assertEquals("a=http://a:1,b=http://b:1", plugin.discover(env).toString());
    }

    @Test
    void redirectsAreFollowedWithTheSameMethodAndBody() {
        String localNode = nodeJson(localId, "b=http://b:1", 8);
        String redirectResponse = "307 Temporary Redirect\r\nLocation: %s\n";
        server.stub("GET /t", redirectResponse.formatted(server.url() + "/u"));
        server.stub("GET /u", directoryResponse(MEMBER_A_JSON));
        server.stub(registerRequest(), redirectResponse.formatted("/u/self"));
        server.stub(
                "PUT /u/self value=b%3Dhttp%3A%2F%2Fb%3A1",
                "201 Created\n{\"node\":" + localNode + "}");
        server.onPut(() -> server.stub("GET /u", directoryResponse(localNode, MEMBER_A_JSON)));
        assertEquals("a=http://a:1,b=http://b:1", discover().toString());
    }

    /**
     * A service whose machine loses power does not close its connections, so the long poll must
     * time out on the client.
     */
    @Test
    void longPollTimesOutAfterResponseHeaders() throws Exception {
        try (ServerSocket serverSocket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Thread.ofVirtual().start(() -> sendHeadersAndStall(serverSocket));
            String url = "http://127.0.0.1:" + serverSocket.getLocalPort() + "/t";
            var client = new HttpClient(TlsLayer.DEFAULT, Duration.ofSeconds(30), 1);
            try (var registry = new V2DiscoveryRegistry(client, url, Duration.ofSeconds(1))) {
                assertTimeoutPreemptively(Duration.ofSeconds(40), () -> registry.awaitChange(7));
            }
        }
    }

    private static void sendHeadersAndStall(ServerSocket serverSocket) {
        String responseHeaders = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n";
        try (Socket client = serverSocket.accept()) {
            client.getInputStream().read();
            client.getOutputStream().write(responseHeaders.getBytes(StandardCharsets.US_ASCII));
            client.getInputStream().readAllBytes();
        } catch (IOException e) {
            // Expected: the client timed out.
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "t", "ftp://a/t", "http:///t", "http://a:sesame@b/t", "http://a b"})
    void invalidUrlIsRejectedWithoutEchoingIt(String url) {
        var plugin = new UrlDiscoveryProvider();
        TestDiscoveryEnv env =
                TestDiscoveryEnv.of("b", List.of("http://b:1"), plugin, Map.of("url", url));
        String message =
                assertThrows(DiscoveryException.class, () -> plugin.discover(env)).getMessage();
        assertTrue(message.startsWith("--discovery must be a URL such as "), message);
    }

    private InitialCluster discover() {
        return new UrlDiscoveryProvider().discover(memberEnv());
    }

    private TestDiscoveryEnv memberEnv() {
        return TestDiscoveryEnv.of(
                "b",
                List.of("http://b:1"),
                new UrlDiscoveryProvider(),
                Map.of("url", server.url() + "/t"));
    }

    private String discoveryErrorMessage() {
        return assertThrows(DiscoveryException.class, this::discover).getMessage();
    }
}
