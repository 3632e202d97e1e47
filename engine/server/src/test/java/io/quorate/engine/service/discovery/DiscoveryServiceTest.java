package io.quorate.engine.service.discovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.service.discovery.DiscoveryService.Request;
import io.quorate.engine.service.discovery.DiscoveryService.Response;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;

class DiscoveryServiceTest {
    private final InMemoryTokenStore store = new InMemoryTokenStore();
    private final AtomicLong nowNanos = new AtomicLong();
    private final DiscoveryService service =
            new DiscoveryService(store, new TokenLimits(Duration.ofDays(7), 2), nowNanos::get);

    @Test
    @Tag("DS-10")
    @Tag("SD-13")
    void newReturnsTokenUrlWithoutNewline() {
        String url = send("GET", "/new", "size=5").body();
        assertTrue(url.matches("http://registry/[0-9a-f]{32}"), url);
        String token = url.substring("http://registry".length());
        assertEquals(
                "{\"action\":\"get\",\"node\":{\"key\":\"/_etcd/registry%s/_config/size\",\"value\":\"5\",\"modifiedIndex\":1,\"createdIndex\":1}}\n"
                        .formatted(token),
                send("GET", token + "/_config/size").body());
        String defaultSizeToken = send("POST", "/new").body().substring("http://registry".length());
        assertTrue(
                send("GET", defaultSizeToken + "/_config/size").body().contains("\"value\":\"3\""));
    }

    @ParameterizedTest
    @Tag("DS-10")
    @ValueSource(strings = {"x", "0", "-1", "1001", "3.5"})
    void invalidSizeIsRejected(String size) {
        assertEquals(400, send("GET", "/new", "size=" + size).status());
    }

    @Test
    void totalSizeOfRegistrationsIsLimited() {
        String token = send("GET", "/new").body().substring("http://registry".length());
        String value = "value=m=" + "u".repeat(4094);
        for (int i = 0; i < 64; i++) {
            assertEquals(201, send("PUT", token + "/" + i, value).status());
        }

        assertEquals(403, send("PUT", token + "/ff", value).status());
        assertEquals(201, send("PUT", token + "/0", value).status());
    }

    @Test
    void tokenCreationIsRateLimitedPerAddress() {
        assertEquals(200, send("GET", "/new").status());
        assertEquals(200, send("GET", "/new").status());
        Response rateLimitedResponse = send("GET", "/new");
        assertEquals(429, rateLimitedResponse.status());
        assertEquals(
                "rate limit exceeded: 10.0.0.1 has created 2 tokens within an hour; retry later\n",
                rateLimitedResponse.body());
        nowNanos.addAndGet(Duration.ofHours(1).toNanos());
        assertEquals(200, send("GET", "/new").status());
    }

    @Test
    @Tag("DS-11")
    void membersRegisterOnceAndAreListedInOrder() {
        String token = createToken();
        Response firstRegistration =
                send("PUT", token + "/b", "prevExist=false", "value=b=http://b:1");
        assertEquals(201, firstRegistration.status());
        assertEquals(2, firstRegistration.index());
        send("PUT", token + "/a", "prevExist=false", "value=a=http://a:1");
        Response duplicateRegistration =
                send("PUT", token + "/a", "prevExist=false", "value=x=http://x:1");
        assertEquals(412, duplicateRegistration.status());
        assertTrue(
                duplicateRegistration.body().startsWith("{\"errorCode\":105,"),
                duplicateRegistration.body());
        String listing = send("GET", token).body();
        assertTrue(listing.matches("(?s).*/b\".*/a\".*"), listing);
        assertFalse(listing.contains("_config"), listing);
        assertEquals(200, send("DELETE", token + "/b").status());
        assertEquals(404, send("GET", token + "/b").status());
    }

    @Test
    @Tag("DS-11")
    void watchReturnsOneChangeFromWaitIndex() {
        String token = createToken();
        send("PUT", token + "/1", "value=a=http://a:1");
        send("PUT", token + "/2", "value=b=http://b:1");
        assertEquals(2, watchAndGetModifiedIndex(token, "waitIndex=2"));
        assertEquals(3, watchAndGetModifiedIndex(token, "waitIndex=3"));
        assertEquals(2, watchAndGetModifiedIndex(token + "/1", "waitIndex=1"));
        store.onWait = () -> send("PUT", token + "/3", "value=c=http://c:1");
        assertEquals(4, watchAndGetModifiedIndex(token, "waitIndex=4"));
        store.onWait = () -> {};
        Response timedOutResponse = send("GET", token, "wait=true", "recursive=true");
        assertEquals("", timedOutResponse.body());
        assertEquals(200, timedOutResponse.status());
    }

    private long watchAndGetModifiedIndex(String path, String waitIndexParameter) {
        String body = send("GET", path, "wait=true", "recursive=true", waitIndexParameter).body();
        return Long.parseLong(body.replaceAll("(?s).*\"modifiedIndex\":(\\d+).*", "$1"));
    }

    @Test
    @Tag("DS-11")
    void unknownTokenReturnsNotFound() {
        String unknownToken = "/" + "0".repeat(32);
        Response response = send("GET", unknownToken + "/_config/size");
        assertEquals(404, response.status());
        assertTrue(response.body().startsWith("{\"errorCode\":100,"), response.body());
        assertEquals(404, send("PUT", unknownToken + "/a", "value=a=http://a:1").status());
        assertEquals(405, send("PUT", unknownToken + "/_config/size", "value=3").status());
        assertEquals(400, send("PUT", createToken() + "/a", "value=invalid").status());
    }

    @Test
    @Tag("DS-12")
    void healthReturnsOkAndOtherPathsAreNotHandled() {
        assertEquals("OK", send("GET", "/health").body());
        for (String path : List.of("/", "/version", "/metrics", "/v3/kv/put", "/abc")) {
            assertEquals(Optional.empty(), service.handle(request("GET", path)), path);
        }
    }

    private String createToken() {
        return send("GET", "/new").body().substring("http://registry".length());
    }

    private Response send(String method, String path, String... parameters) {
        return service.handle(request(method, path, parameters)).orElseThrow();
    }

    private static Request request(String method, String path, String... parameters) {
        Map<String, String> parametersByName = new HashMap<>();
        for (String pair : parameters) {
            int equalsIndex = pair.indexOf('=');
            parametersByName.put(pair.substring(0, equalsIndex), pair.substring(equalsIndex + 1));
        }
        return new Request(
                method,
                path,
                name -> parametersByName.getOrDefault(name, ""),
                "10.0.0.1",
                "http://registry");
    }

    /** An in-memory store. Instead of blocking, {@code awaitChange} runs {@code onWait}. */
    static final class InMemoryTokenStore implements TokenStore {
        private final Map<String, Entry> sizeByToken = new HashMap<>();
        private final Map<String, List<Entry>> membersByToken = new HashMap<>();
        private long revision;
        private Runnable onWait = () -> {};

        @Override
        public void create(String token, int size, Duration ttl) {
            revision++;
            sizeByToken.put(
                    token, new Entry("_config/size", String.valueOf(size), revision, revision));
            membersByToken.put(token, new ArrayList<>());
        }

        @Override
        public TokenState read(String token) {
            return new TokenState(
                    Optional.ofNullable(sizeByToken.get(token)),
                    List.copyOf(membersByToken.getOrDefault(token, List.of())),
                    revision);
        }

        @Override
        public boolean put(String token, String id, String value, boolean create) {
            List<Entry> entries = membersByToken.get(token);
            if (create && entries.stream().anyMatch(entry -> entry.id().equals(id))) return false;
            revision++;
            entries.add(new Entry(id, value, revision, revision));
            return true;
        }

        @Override
        public void delete(String token, String id) {
            membersByToken.get(token).removeIf(entry -> entry.id().equals(id));
        }

        @Override
        public void awaitChange(String token, long from, Duration timeout) {
            onWait.run();
        }
    }
}
