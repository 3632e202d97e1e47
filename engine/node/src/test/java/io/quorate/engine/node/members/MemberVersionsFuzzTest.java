package io.quorate.engine.node.members;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.engine.node.Version;
import io.quorate.fuzz.FuzzTarget;

import java.util.List;

/** Fuzz target for the responses of peers to {@code GET /version}. */
class MemberVersionsFuzzTest {
    @FuzzTarget(rejects = IllegalArgumentException.class, maxLength = 256, saveGenerated = false)
    void response(byte[] input) {
        String version = MemberVersions.parse(new String(input, UTF_8)).orElse("");
        assertDoesNotThrow(() -> Version.isBelow(version, Version.CLUSTER));
    }

    static List<String> responseSeeds() {
        return List.of("{\"etcdserver\":\"3.6.1\",\"etcdcluster\":\"3.6.0\"}");
    }
}
