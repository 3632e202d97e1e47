package io.quorate.engine.service.peer;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.fuzz.FuzzTarget;

import java.io.IOException;
import java.util.List;

/** Fuzz target for the responses of peers with their hashes, progress and version. */
class StatusCodecFuzzTest {
    @FuzzTarget(allowedExceptions = IOException.class, maxLength = 512)
    void response(byte[] input) throws IOException {
        String text = new String(input, UTF_8);
        StatusCodec.parseVersion(text);
        StatusCodec.parseProgress(text);
        StatusCodec.parseV2Hash(text);
        StatusCodec.parseKvHash(text, 1);
    }

    static List<String> responseSeeds() {
        return List.of(
                "{\"header\":{\"revision\":5},\"hash\":7,\"compact_revision\":-1,\"index\":3}",
                "{\"header\":{\"revision\":5},\"etcdserver\":\"3.6.1\",\"term\":2}");
    }
}
