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
    @AutoClose private final TestMember member = new TestMember();

    @Test
    void invalidMediaTypesAreIgnored() {
        for (String header : new String[] {"accept", "content-type"}) {
            assertEquals(200, member.send("GET /v2/keys/", header, "plain text").head.status());
            assertEquals(200, member.send("GET /v2/members", header, "plain text").head.status());
        }
    }

    /** Each character represents one byte, as read from a connection. */
    @Test
    void redirectKeepsQueryAndEscapesItLikeGo() {
        TestMember.RecordedResponse redirect = member.send("GET /v2/keys/.?a=\"\u00c3\u00a9'");
        assertEquals("/v2/keys?a=\"%c3%a9'", redirect.header("Location"));
        assertEquals(
                "<a href=\"/v2/keys?a=&#34;\u00e9&#39;\">Moved Permanently</a>.\n\n",
                redirect.body());
    }

    @Test
    void keyWithoutLeadingSlashIsNotFound() {
        assertEquals("404 page not found\n", member.send("PUT /v2/keys;a value=1").body());
    }

    @Test
    @Tag("V2-56")
    void oversizedValueAndFormAreRejected() {
        assertEquals(201, put(1 << 20).head.status());
        assertTrue(put(3 << 20).body().contains("etcdserver: request is too large"));
        assertTrue(put(10 << 20).body().contains("http: POST too large"));
    }

    @Test
    void invalidPeerUrlsAreRejectedWithTheReason() {
        String updateSelfRequest = "PUT /v2/members/" + Long.toHexString(member.node.memberId());
        for (String route : new String[] {"POST /v2/members", updateSelfRequest}) {
            assertRejected(route + " {\"peerURLs\":[]}", "no valid URLs given");
            assertRejected(route + " {}", "no valid URLs given");
            assertRejected(route + " {\"peerURLs\":[\"127.0.0.1:9\"]}", "cannot contain colon");
            assertRejected(route + " {\"peerURLs\":[\"http://a:9/\"]}", "must not contain a path");
        }
    }

    @Test
    void peerUrlsAreTrimmedAndSorted() {
        String updateSelfRequest = "PUT /v2/members/" + Long.toHexString(member.node.memberId());

        var reply =
                member.send(updateSelfRequest + " {\"peerURLs\":[\"http://b:1 \",\"http://a:1\"]}");

        assertEquals(204, reply.head.status());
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
        TestMember.RecordedResponse reply = member.send(request);
        String body = reply.body();
        assertEquals(400, reply.head.status(), body);
        assertTrue(body.contains(reason), body);
    }

    private TestMember.RecordedResponse put(int bytes) {
        return member.send("PUT /v2/keys/a value=" + "v".repeat(bytes));
    }
}
