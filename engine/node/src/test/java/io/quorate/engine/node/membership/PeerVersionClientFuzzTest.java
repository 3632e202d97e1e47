package io.quorate.engine.node.membership;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.engine.node.config.ServerVersion;
import io.quorate.fuzz.FuzzTarget;

import java.util.List;

/** Fuzz target for the responses of peers to {@code GET /version}. */
class PeerVersionClientFuzzTest {
    @FuzzTarget(
            allowedExceptions = IllegalArgumentException.class,
            maxLength = 256,
            saveGeneratedInputs = false)
    void response(byte[] input) {
        String version = PeerVersionClient.parseClusterVersion(new String(input, UTF_8)).orElse("");
        assertDoesNotThrow(() -> ServerVersion.isOlder(version, ServerVersion.CLUSTER));
    }

    static List<String> responseSeeds() {
        return List.of("{\"etcdserver\":\"3.6.1\",\"etcdcluster\":\"3.6.0\"}");
    }
}
