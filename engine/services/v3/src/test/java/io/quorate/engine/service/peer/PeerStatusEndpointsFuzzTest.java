package io.quorate.engine.service.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.fuzz.FuzzTarget;

import java.util.List;
import java.util.Optional;

/** Fuzz target for {@code /members/hashkv} requests. */
class PeerStatusEndpointsFuzzTest {
    @FuzzTarget(maxLength = 512)
    void revision(byte[] input) {
        Optional<Long> revision = PeerStatusEndpoints.parseRevision(new String(input, UTF_8));
        if (revision.isEmpty()) return;
        assertEquals(
                revision,
                PeerStatusEndpoints.parseRevision("{\"revision\":" + revision.get() + "}"));
    }

    static List<String> revisionSeeds() {
        return List.of("{\"revision\":5}", "{\"other\":[\"a\",{}],\"revision\":-1}", "{}");
    }
}
