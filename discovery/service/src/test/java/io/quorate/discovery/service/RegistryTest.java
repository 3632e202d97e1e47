package io.quorate.discovery.service;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.discovery.service.Registry.Answer;
import io.quorate.discovery.service.Registry.Request;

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

class RegistryTest {
    private final Heap store = new Heap();
    private final AtomicLong now = new AtomicLong();
    private final Registry registry =
            new Registry(store, new TokenLimits(Duration.ofDays(7), 2), now::get);

    @Test
    @Tag("DS-10")
    @Tag("SD-13")
    void newTokensAreUrlsWithoutALineEnd() {
        String url = ask("GET", "/new", "size=5").body();
        assertTrue(url.matches("http://here/[0-9a-f]{32}"), url);
        String token = url.substring("http://here".length());
        assertEquals(
                "{\"action\":\"get\",\"node\":{\"key\":\"/_etcd/registry%s/_config/size\",\"value\":\"5\",\"modifiedIndex\":1,\"createdIndex\":1}}\n"
                        .formatted(token),
                ask("GET", token + "/_config/size").body());
        String usual = ask("POST", "/new").body().substring("http://here".length());
        assertTrue(ask("GET", usual + "/_config/size").body().contains("\"value\":\"3\""));
    }

    @ParameterizedTest
    @Tag("DS-10")
    @ValueSource(strings = {"x", "0", "-1", "1001", "3.5"})
    void aBadSizeIsRefused(String size) {
        assertEquals(400, ask("GET", "/new", "size=" + size).status());
    }

    @Test
    void anAddressGetsSoManyTokensInAnHour() {
        assertEquals(200, ask("GET", "/new").status());
        assertEquals(200, ask("GET", "/new").status());
        Answer refused = ask("GET", "/new");
        assertEquals(429, refused.status());
        assertEquals(
                "10.0.0.1 has had 2 new tokens within an hour; come back later\n", refused.body());
        now.addAndGet(Duration.ofHours(1).toNanos());
        assertEquals(200, ask("GET", "/new").status());
    }

    @Test
    @Tag("DS-11")
    void membersRegisterOnceAndAreSeenInTheirOrder() {
        String token = token();
        Answer first = ask("PUT", token + "/b", "prevExist=false", "value=b=http://b:1");
        assertEquals(201, first.status());
        assertEquals(2, first.index());
        ask("PUT", token + "/a", "prevExist=false", "value=a=http://a:1");
        Answer again = ask("PUT", token + "/a", "prevExist=false", "value=x=http://x:1");
        assertEquals(412, again.status());
        assertTrue(again.body().startsWith("{\"errorCode\":105,"), again.body());
        String all = ask("GET", token).body();
        assertTrue(all.matches("(?s).*/b\".*/a\".*"), all);
        assertFalse(all.contains("_config"), all);
        assertEquals(200, ask("DELETE", token + "/b").status());
        assertEquals(404, ask("GET", token + "/b").status());
    }

    @Test
    @Tag("DS-11")
    void changesAreToldOneAtATimeFromAnIndexOn() {
        String token = token();
        ask("PUT", token + "/1", "value=a=http://a:1");
        ask("PUT", token + "/2", "value=b=http://b:1");
        assertEquals(2, waited(token, "waitIndex=2"));
        assertEquals(3, waited(token, "waitIndex=3"));
        assertEquals(2, waited(token + "/1", "waitIndex=1"));
        store.onWait = () -> ask("PUT", token + "/3", "value=c=http://c:1");
        assertEquals(4, waited(token, "waitIndex=4"));
        store.onWait = () -> {};
        Answer nothing = ask("GET", token, "wait=true", "recursive=true");
        assertEquals("", nothing.body());
        assertEquals(200, nothing.status());
    }

    private long waited(String place, String index) {
        String body = ask("GET", place, "wait=true", "recursive=true", index).body();
        return Long.parseLong(body.replaceAll("(?s).*\"modifiedIndex\":(\\d+).*", "$1"));
    }

    @Test
    @Tag("DS-11")
    void aTokenThatIsNoneIsNotFoundAndNotMade() {
        String unknown = "/" + "0".repeat(32);
        Answer answer = ask("GET", unknown + "/_config/size");
        assertEquals(404, answer.status());
        assertTrue(answer.body().startsWith("{\"errorCode\":100,"), answer.body());
        assertEquals(404, ask("PUT", unknown + "/a", "value=a=http://a:1").status());
        assertEquals(405, ask("PUT", unknown + "/_config/size", "value=3").status());
        assertEquals(400, ask("PUT", token() + "/a", "value=nothing").status());
    }

    @Test
    @Tag("DS-12")
    void healthIsOneWordAndOtherPagesAreNotTheRegistrys() {
        assertEquals("OK", ask("GET", "/health").body());
        for (String path : List.of("/", "/version", "/metrics", "/v3/kv/put", "/abc")) {
            assertEquals(Optional.empty(), registry.answer(request("GET", path)), path);
        }
    }

    private String token() {
        return ask("GET", "/new").body().substring("http://here".length());
    }

    private Answer ask(String method, String path, String... parameters) {
        return registry.answer(request(method, path, parameters)).orElseThrow();
    }

    private static Request request(String method, String path, String... parameters) {
        Map<String, String> named = new HashMap<>();
        for (String pair : parameters) {
            int equals = pair.indexOf('=');
            named.put(pair.substring(0, equals), pair.substring(equals + 1));
        }
        return new Request(
                method, path, name -> named.getOrDefault(name, ""), "10.0.0.1", "http://here");
    }

    /** Tokens in the heap; time passes only in {@code onWait}. */
    static final class Heap implements TokenStore {
        private final Map<String, Entry> sizes = new HashMap<>();
        private final Map<String, List<Entry>> members = new HashMap<>();
        private long revision;
        private Runnable onWait = () -> {};

        @Override
        public void create(String token, int size, Duration life) {
            revision++;
            sizes.put(token, new Entry("_config/size", String.valueOf(size), revision, revision));
            members.put(token, new ArrayList<>());
        }

        @Override
        public Page read(String token) {
            return new Page(
                    Optional.ofNullable(sizes.get(token)),
                    List.copyOf(members.getOrDefault(token, List.of())),
                    revision);
        }

        @Override
        public boolean put(String token, String id, String value, boolean create) {
            List<Entry> all = members.get(token);
            if (create && all.stream().anyMatch(entry -> entry.id().equals(id))) return false;
            revision++;
            all.add(new Entry(id, value, revision, revision));
            return true;
        }

        @Override
        public void delete(String token, String id) {
            members.get(token).removeIf(entry -> entry.id().equals(id));
        }

        @Override
        public void awaitChange(String token, long from, Duration patience) {
            onWait.run();
        }
    }
}
