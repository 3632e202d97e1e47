package io.quorate.engine.service.v2;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.util.concurrent.FutureTask;

/** Tests requests whose headers or size the recorded sessions cannot express. */
@Timeout(60)
class RequestEdgeCasesTest {
    @AutoClose private final V2Member member = new V2Member();

    @Test
    void invalidMediaTypesAreIgnored() {
        for (String header : new String[] {"accept", "content-type"}) {
            assertEquals(200, member.send("GET /v2/keys/", header, "plain text").head.status());
            assertEquals(200, member.send("GET /v2/members", header, "plain text").head.status());
        }
    }

    /** Each character of the request line represents one byte, as if read from a connection. */
    @Test
    void redirectKeepsQueryAndEscapesItLikeGo() {
        V2Member.RecordedResponse redirect = member.send("GET /v2/keys/.?a=\"\u00c3\u00a9'");
        assertEquals("/v2/keys?a=\"%c3%a9'", redirect.header("Location"));
        assertEquals(
                "<a href=\"/v2/keys?a=&#34;\u00e9&#39;\">Moved Permanently</a>.\n\n",
                redirect.body());
    }

    @Test
    @Tag("V2-40")
    @Tag("V2-43")
    void keyResponseHasClusterAndRaftHeaders() {
        member.send("PUT /v2/keys/a value=1");
        var cluster = member.node.cluster();
        long indexBefore = cluster.appliedIndex();
        V2Member.RecordedResponse response = member.send("GET /v2/keys/a");
        assertEquals("application/json", response.header("Content-Type"));
        assertEquals(Long.toHexString(cluster.clusterId()), response.header("X-Etcd-Cluster-Id"));
        assertEquals("4", response.header("X-Etcd-Index"));
        assertEquals("2", response.header("X-Raft-Term"));
        long raftIndex = Long.parseLong(response.header("X-Raft-Index"));
        assertTrue(indexBefore <= raftIndex && raftIndex <= cluster.committedIndex());
    }

    @Test
    void keyWithoutLeadingSlashIsNotFound() {
        assertEquals("404 page not found\n", member.send("PUT /v2/keys;a value=1").body());
    }

    @Test
    @Tag("V2-56")
    void oversizedValueAndFormAreRejected() {
        assertEquals(201, putValueOfSize(1 << 20).head.status());
        // The first size is rejected when it is proposed, and the second before it is parsed.
        for (int size : new int[] {member.node.kv().maxRequestBytes(), 3 << 20}) {
            V2Member.RecordedResponse response = putValueOfSize(size);
            assertEquals(413, response.head.status());
            assertTrue(response.body().contains("etcdserver: request is too large"));
        }
        assertTrue(putValueOfSize(10 << 20).body().contains("http: POST too large"));
    }

    @Test
    void accountThatWouldExceedSizeLimitIsRejected() {
        String request =
                "PUT /v2/auth/roles/r {\"role\":\"r\",\"%s\":{\"kv\":{\"read\":[\"/%s\"]}}}";
        String half = "k".repeat(32 << 10);

        assertEquals(413, member.send(request.formatted("permissions", half + half)).head.status());
        assertEquals(201, member.send(request.formatted("permissions", half)).head.status());
        V2Member.RecordedResponse response = member.send(request.formatted("grant", half + "2"));

        assertEquals(413, response.head.status());
        assertTrue(response.body().contains("limited to 65536 characters"), response::body);
    }

    @Test
    void jsonBodyAboveOneMebibyteIsRejected() {
        String json = "{\"role\":\"r\"}";
        String request = "PUT /v2/auth/roles/r " + json + " ".repeat((1 << 20) - json.length());

        V2Member.RecordedResponse response = member.send(request + " ");

        assertEquals(413, response.head.status(), response::body);
        assertEquals(201, member.send(request).head.status());
    }

    @Test
    void errorMessageThatQuotesLongInputIsTruncated() {
        assertRejected(
                "POST /v2/members {\"peerURLs\":[\"" + "x".repeat(100_000) + "\"]}", "xxx...\"}");
    }

    @Test
    void invalidPeerUrlsAreRejectedWithTheReason() {
        String updateSelfRequest =
                "PUT /v2/members/" + Long.toHexString(member.node.cluster().memberId());
        for (String methodAndPath : new String[] {"POST /v2/members", updateSelfRequest}) {
            assertRejected(methodAndPath + " {\"peerURLs\":[]}", "no valid URLs given");
            assertRejected(methodAndPath + " {}", "no valid URLs given");
            assertRejected(
                    methodAndPath + " {\"peerURLs\":[\"127.0.0.1:9\"]}", "cannot contain colon");
            assertRejected(
                    methodAndPath + " {\"peerURLs\":[\"http://a:9/\"]}", "must not contain a path");
        }
    }

    @Test
    void peerUrlsAreTrimmedAndSorted() {
        String updateSelfRequest =
                "PUT /v2/members/" + Long.toHexString(member.node.cluster().memberId());

        var response =
                member.send(updateSelfRequest + " {\"peerURLs\":[\"http://b:1 \",\"http://a:1\"]}");

        assertEquals(204, response.head.status());
        assertTrue(
                member.send("GET /v2/members").body().contains("[\"http://a:1\",\"http://b:1\"]"));
    }

    @Test
    void accountNameAboveTheKeyLimitIsRejected() {
        String name = "n".repeat(9000);

        assertRejected(
                "PUT /v2/auth/roles/%s {\"role\":\"%s\"}".formatted(name, name),
                "exceeds 8192 characters");
    }

    @Test
    void deepestKeyIsListedOnASmallStack() throws Exception {
        assertEquals(
                201, member.send("PUT /v2/keys" + "/n".repeat(1000) + " value=leaf").head.status());
        var listing = new FutureTask<>(() -> member.send("GET /v2/keys/n?recursive=true").body());

        Thread.ofPlatform().stackSize(256 << 10).start(listing);

        assertTrue(listing.get().contains("\"value\":\"leaf\""));
    }

    private void assertRejected(String request, String reason) {
        V2Member.RecordedResponse response = member.send(request);
        String body = response.body();
        assertEquals(400, response.head.status(), body);
        assertTrue(body.contains(reason), body);
    }

    private V2Member.RecordedResponse putValueOfSize(int bytes) {
        return member.send("PUT /v2/keys/a value=" + "v".repeat(bytes));
    }
}
