package io.quorate.engine.node.maintenance;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.fuzz.FuzzTarget;

import java.io.IOException;
import java.util.List;

/** Fuzz target for the responses of peers to the corruption check. */
class PeerHashClientFuzzTest {
    @FuzzTarget(allowedExceptions = IOException.class, maxLength = 512)
    void response(byte[] input) throws IOException {
        String text = new String(input, UTF_8);
        PeerHashClient.parseV2Hash(text);
        PeerHashClient.parseKvHash(text, 1);
    }

    static List<String> responseSeeds() {
        return List.of(
                "{\"header\":{\"revision\":5},\"hash\":7,\"compact_revision\":-1,\"index\":3}");
    }
}
