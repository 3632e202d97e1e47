package io.quorate.engine.service.v2;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.memory.MemoryPool;
import io.quorate.engine.service.v2.V2Member.RecordedResponse;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

@Timeout(60)
class LargeResponseTest {
    /** Has escapes, invalid UTF-8, and surrogate pairs at every alignment. */
    private static final String FORM_VALUE =
            "a%3C%FF%F0%9F%98%80b%F0%9F%98%80%F0%9F%98%80".repeat(10_000);

    private static final String JSON_VALUE =
            "a\\u003c\\ufffd\ud83d\ude00b\ud83d\ude00\ud83d\ude00".repeat(10_000);

    private final V2Member member = new V2Member();

    @AfterEach
    void allMemoryIsReleased() {
        try (member) {
            for (MemoryPool pool :
                    List.of(
                            member.node.api().memory().responses(),
                            member.node.api().memory().connections())) {
                assertEquals(0, pool.usedBytes(), pool.name());
            }
        }
    }

    /** Joins the chunks of a streamed response, and removes the store indexes. */
    private static String streamedBody(RecordedResponse response) throws InterruptedException {
        var body = new StringBuilder();
        for (String chunk = response.nextChunk();
                !chunk.equals("END");
                chunk = response.nextChunk()) {
            assertTrue(chunk.length() < 64 << 10);
            body.append(chunk);
        }
        return body.toString().replaceAll(",\"(modified|created)Index\":\\d+", "");
    }

    @Test
    void largeValueIsStreamedByWritesReadsAndWatches() throws InterruptedException {
        String node = "\"node\":{\"key\":\"/a\",\"value\":\"" + JSON_VALUE + "\"}}\n";
        RecordedResponse watch = member.send("GET /v2/keys/a?wait=true");

        assertEquals(
                "{\"action\":\"set\"," + node,
                streamedBody(member.send("PUT /v2/keys/a value=" + FORM_VALUE)));
        assertEquals("{\"action\":\"set\"," + node, streamedBody(watch));
        assertEquals("{\"action\":\"get\"," + node, streamedBody(member.send("GET /v2/keys/a")));
        assertEquals(200, member.send("HEAD /v2/keys/a").head.status());
    }

    /** The trailing slash takes the request through Jersey. */
    @ParameterizedTest
    @ValueSource(strings = {"/v2/keys/d", "/v2/keys/d/"})
    void largeListingIsStreamed(String path) throws InterruptedException {
        String value = "v".repeat(5000);
        for (int i = 10; i < 40; i++) member.send("PUT /v2/keys/d/" + i + "/k value=" + value);
        member.send("PUT /v2/keys/d/_hidden/k value=x");
        String children =
                IntStream.range(10, 40)
                        .mapToObj(i ->
                                "{\"key\":\"/d/%d\",\"dir\":true,\"nodes\":[{\"key\":\"/d/%d/k\",\"value\":\"%s\"}]}"
                                        .formatted(i, i, value))
                        .collect(Collectors.joining(","));

        assertEquals(
                "{\"action\":\"get\",\"node\":{\"key\":\"/d\",\"dir\":true,\"nodes\":["
                        + children
                        + "]}}\n",
                streamedBody(member.send("GET " + path + "?recursive=true")));
    }

    @Test
    void largeAccountListIsStreamed() throws InterruptedException {
        String role =
                "{\"role\":\"r\",\"permissions\":{\"kv\":{\"read\":[\"/%s\"],\"write\":[]}}}"
                        .formatted("k".repeat(5000));
        member.send("PUT /v2/auth/roles/r " + role);
        member.send(
                "PUT /v2/auth/users/u {\"user\":\"u\",\"password\":\"p\",\"roles\":[\"r\""
                        + ",\"r\"".repeat(20)
                        + "]}");

        assertEquals(
                "{\"users\":[{\"user\":\"u\",\"roles\":["
                        + role
                        + ("," + role).repeat(20)
                        + "]}]}\n",
                streamedBody(member.send("GET /v2/auth/users")));
    }

    @Test
    void watchIsRejectedWhileTheConnectionsPoolIsFull() {
        MemoryPool pool = member.node.api().memory().connections();
        pool.forceAcquire(pool.capacityBytes());

        RecordedResponse response = member.send("GET /v2/keys/a?wait=true");

        pool.release(pool.capacityBytes());
        assertEquals(429, response.head.status());
        assertTrue(response.body().contains("etcdserver: too many requests"));
    }
}
