package io.quorate.engine.v2;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Requests that no session holds, for their header fields or for their size. */
@Timeout(60)
class OddRequestsTest {
    @AutoClose private final TestMember member = new TestMember();

    @Test
    void mediaTypesThatAreNoneArePassedOver() {
        for (String field : new String[] {"accept", "content-type"}) {
            assertEquals(200, member.send("GET /v2/keys/", field, "plain text").head.status());
            assertEquals(200, member.send("GET /v2/members", field, "plain text").head.status());
        }
    }

    /** A character is a byte here, as connections read them. */
    @Test
    void aRedirectKeepsItsQueryAndEscapesItAsGoDoes() {
        TestMember.Reply moved = member.send("GET /v2/keys/.?a=\"\u00c3\u00a9'");
        assertEquals("/v2/keys?a=\"%c3%a9'", moved.header("Location"));
        assertEquals(
                "<a href=\"/v2/keys?a=&#34;\u00e9&#39;\">Moved Permanently</a>.\n\n", moved.body());
    }

    @Test
    void keysBeginBehindASlash() {
        assertEquals("404 page not found\n", member.send("PUT /v2/keys;a value=1").body());
    }

    @Test
    @Tag("V2-56")
    void aValueIsBoundByTheSizeOfRequestsAndAFormByTenMebibytes() {
        assertEquals(201, put(1 << 20).head.status());
        assertTrue(put(3 << 20).body().contains("etcdserver: request is too large"));
        assertTrue(put(10 << 20).body().contains("http: POST too large"));
    }

    private TestMember.Reply put(int bytes) {
        return member.send("PUT /v2/keys/a value=" + "v".repeat(bytes));
    }
}
