package io.quorate.engine.service.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.engine.state.mvcc.KvHash;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;

final class StatusCodecTest {
    /** The unsigned cluster ID does not fit in a signed long. */
    @Test
    @Tag("PE-03")
    void parsesHashAndIgnoresUnknownFields() throws IOException {
        String response =
                """
                {"header":{"cluster_id":14841639068965178418,"revision":9,"raft_term":2},
                "hash":4294967295,"compact_revision":-1,"hash_revision":7,"more":[{"hash":1}]}
                """;
        assertEquals(new KvHash(-1, -1, 7, 9), StatusCodec.parseKvHash(response, 7));
    }

    @Test
    void etcd35ResponseDefaultsToRequestedRevision() throws IOException {
        String response = "{\"header\":{\"revision\":9},\"hash\":5,\"compact_revision\":3}";
        assertEquals(new KvHash(5, 3, 7, 9), StatusCodec.parseKvHash(response, 7));
    }

    @Test
    void rejectsInvalidResponses() {
        assertThrows(IOException.class, () -> StatusCodec.parseKvHash("{\"hash\":1}", 7));
        assertThrows(IOException.class, () -> StatusCodec.parseKvHash("{\"hash\":\"x\"}", 7));
        assertThrows(IOException.class, () -> StatusCodec.parseKvHash("404 page not found", 7));
    }
}
