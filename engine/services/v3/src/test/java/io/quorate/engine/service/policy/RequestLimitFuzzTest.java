package io.quorate.engine.service.policy;

import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.fuzz.FuzzTarget;

import java.util.List;

/**
 * Fuzz target for the limit syntax, which also covers number and size parsing in plugin settings.
 */
class RequestLimitFuzzTest {
    @FuzzTarget(allowedExceptions = IllegalArgumentException.class, maxLength = 256)
    void limit(byte[] input) {
        RequestLimit limit = RequestLimit.parse(new String(input, UTF_8));
        assertTrue(
                limit.requestsPerSecond() >= 0
                        && limit.bytesPerSecond() >= 0
                        && limit.maxConcurrent() >= 0);
        assertTrue(limit.requestsPerSecond() + limit.bytesPerSecond() + limit.maxConcurrent() > 0);
    }

    static List<String> limitSeeds() {
        return List.of("prefix:/a%20b/ requests=100 bytes=4MiB concurrency=10", "all requests=1");
    }
}
