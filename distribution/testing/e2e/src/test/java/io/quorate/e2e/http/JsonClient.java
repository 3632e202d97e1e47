package io.quorate.e2e.http;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.api.common.JsonReader;
import io.quorate.e2e.framework.Member;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A JSON gateway client that accesses a member independently of the browser. Strings have one
 * character per byte.
 *
 * @param token empty for an anonymous client
 */
record JsonClient(Member member, String token) {
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private static final int PUTS_PER_TXN = 128;

    JsonClient(Member member) {
        this(member, "");
    }

    JsonClient logIn(String user, String password) {
        var response =
                post("/v3/auth/authenticate", "{'name':'%s','password':'%s'}", user, password);
        return new JsonClient(member, (String) response.get("token"));
    }

    static String base64(String bytes) {
        return Base64.getEncoder().encodeToString(bytes.getBytes(StandardCharsets.ISO_8859_1));
    }

    /** Sends a request that must succeed. The JSON template uses single quotes. */
    Map<?, ?> post(String path, String json, Object... values) {
        HttpResponse<String> response = send(path, json, values);
        assertEquals(200, response.statusCode(), response::body);
        return (Map<?, ?>) JsonReader.parse(response.body());
    }

    /** Like {@link #post}, for a request that may fail. */
    HttpResponse<String> send(String path, String json, Object... values) {
        var request =
                HttpRequest.newBuilder(URI.create("http://" + member.endpoint() + path))
                        .headers("X-Quorate-Console", "1", "Sec-Fetch-Site", "same-origin")
                        .POST(
                                HttpRequest.BodyPublishers.ofString(
                                        json.formatted(values).replace('\'', '"')));
        if (!token.isEmpty()) request.header("Authorization", token);
        try {
            return HTTP.send(request.build(), HttpResponse.BodyHandlers.ofString());
        } catch (IOException | InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    /** Puts a key and returns the revision. */
    long put(String key, String value) {
        return put(key, value, 0);
    }

    long put(String key, String value, long lease) {
        var response =
                post(
                        "/v3/kv/put",
                        "{'key':'%s','value':'%s','lease':'%d'}",
                        base64(key),
                        base64(value),
                        lease);
        return Long.parseLong((String) ((Map<?, ?>) response.get("header")).get("revision"));
    }

    /** Puts {@code count} keys, whose names are the format applied to their index. */
    void putKeys(String format, int count, int valueBytes) {
        String value = base64("v".repeat(valueBytes));
        for (int from = 0; from < count; from += PUTS_PER_TXN) {
            String puts =
                    IntStream.range(from, Math.min(count, from + PUTS_PER_TXN))
                            .mapToObj(i -> base64(format.formatted(i)))
                            .map(key ->
                                    "{'request_put':{'key':'" + key + "','value':'" + value + "'}}")
                            .collect(Collectors.joining(","));
            post("/v3/kv/txn", "{'success':[%s]}", puts);
        }
    }

    void delete(String from, String to) {
        post("/v3/kv/deleterange", "{'key':'%s','range_end':'%s'}", base64(from), base64(to));
    }

    void grantLease(long id) {
        post("/v3/lease/grant", "{'ID':'%d','TTL':3600}", id);
    }

    Optional<String> get(String key) {
        return Optional.ofNullable(
                        (List<?>) post("/v3/kv/range", "{'key':'%s'}", base64(key)).get("kvs"))
                .map(kvs -> (Map<?, ?>) kvs.getFirst())
                .map(kv -> kv.containsKey("value") ? (String) kv.get("value") : "")
                .map(value ->
                        new String(Base64.getDecoder().decode(value), StandardCharsets.ISO_8859_1));
    }
}
