package io.quorate.engine.calls;

import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.fuzz.FuzzTarget;

import java.util.List;

/** Fuzz target for rate limits, and through them for the numbers and sizes of plugin settings. */
class LimitFuzzTest {
    @FuzzTarget(rejects = IllegalArgumentException.class, maxLength = 256)
    void limit(byte[] input) {
        Limit limit = Limit.parse(new String(input, UTF_8));
        assertTrue(limit.calls() >= 0 && limit.bytes() >= 0 && limit.open() >= 0);
        assertTrue(limit.calls() + limit.bytes() + limit.open() > 0);
    }

    static List<String> limitSeeds() {
        return List.of("prefix:/a%20b/ calls=100 bytes=4MiB open=10", "all calls=1");
    }
}
