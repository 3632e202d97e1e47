package io.quorate.engine.service.v2.keys;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.service.v2.V2Member;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class V2WatchTest {
    @AutoClose private final V2Member member = new V2Member();

    @Test
    @Tag("V2-32")
    @Tag("V2-41")
    void watchReturnsNextChange() throws Exception {
        member.send("PUT /v2/keys/a value=1");
        V2Member.RecordedResponse watch = member.send("GET /v2/keys/a?wait=true");
        assertEquals(200, watch.head.status());
        assertEquals("4", watch.header("X-Etcd-Index"));
        assertTrue(watch.chunks.isEmpty());
        member.send("PUT /v2/keys/a value=2");
        assertEquals(
                "{\"action\":\"set\",\"node\":{\"key\":\"/a\",\"value\":\"2\",\"modifiedIndex\":5,"
                        + "\"createdIndex\":5},\"prevNode\":{\"key\":\"/a\",\"value\":\"1\","
                        + "\"modifiedIndex\":4,\"createdIndex\":4}}\n",
                watch.nextChunk());
        assertEquals("END", watch.nextChunk());
        assertEquals(0, member.node.state().v2Store().watcherCount());
    }

    @Test
    @Tag("V2-35")
    void streamContinuesUntilClientDisconnects() throws Exception {
        V2Member.RecordedResponse stream =
                member.send("GET /v2/keys/d?wait=true&stream=true&recursive=true");
        for (String value : new String[] {"1", "2", "3"}) {
            member.send("PUT /v2/keys/d/a value=" + value);
            assertTrue(stream.nextChunk().contains("\"value\":\"" + value + "\""));
        }
        assertEquals(1, member.node.state().v2Store().watcherCount());
        stream.requestListener.onCancel();
        Wait.until(() -> member.node.state().v2Store().watcherCount() == 0);
    }

    @Test
    @Tag("V2-36")
    @Tag("VE-28")
    void watchFromClearedIndexIsRejected() {
        for (int i = 0; i < 1000; i++) {
            member.send("PUT /v2/keys/a value=" + i);
        }
        V2Member.RecordedResponse reply = member.send("GET /v2/keys/a?wait=true&waitIndex=3");
        assertEquals(
                "{\"errorCode\":401,\"message\":\"The event in requested index is outdated and"
                        + " cleared\",\"cause\":\"the requested history has been cleared [4/3]\","
                        + "\"index\":1003}\n",
                reply.body());
        assertEquals(400, reply.head.status());
    }

    @Test
    @Tag("V2-19")
    @Tag("V2-21")
    void keyExpiresAfterTtl() throws Exception {
        V2Member.RecordedResponse watch = member.send("GET /v2/keys/a?wait=true&stream=true");
        member.send("PUT /v2/keys/a value=1&ttl=0");
        assertTrue(watch.nextChunk().startsWith("{\"action\":\"set\""));
        assertTrue(watch.nextChunk().startsWith("{\"action\":\"expire\""));
        assertEquals(404, member.send("GET /v2/keys/a").head.status());
    }
}
