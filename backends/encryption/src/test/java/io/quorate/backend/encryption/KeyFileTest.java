package io.quorate.backend.encryption;

import static org.junit.jupiter.api.Assertions.assertEquals;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.util.List;

class KeyFileTest {
    @Test
    void byteOrderMarkAndCrlfDoNotChangeTheKeys() {
        String key = "A".repeat(43) + "=";
        assertEquals(ids(key), ids("\ufeff" + key + " \r\n\r\n"));
    }

    private static List<String> ids(String text) {
        return new KeyFile(Path.of("keys"), text.getBytes(UTF_8)).ids();
    }
}
