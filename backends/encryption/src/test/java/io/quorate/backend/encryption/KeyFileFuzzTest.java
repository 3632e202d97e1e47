package io.quorate.backend.encryption;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.fuzz.FuzzTarget;

import java.nio.file.Path;
import java.util.List;

/** Fuzz target for the key file. */
class KeyFileFuzzTest {
    @FuzzTarget(allowedExceptions = IllegalArgumentException.class, maxLength = 256)
    void keys(byte[] input) {
        KeyFile keys = new KeyFile(Path.of("keys"), input);
        assertEquals(32, keys.find(keys.primaryId()).orElseThrow().length);
    }

    static List<String> keysSeeds() {
        return List.of("# comment\r\n\n" + "A".repeat(43) + "=\n " + "+/9z".repeat(10) + "abc=");
    }
}
