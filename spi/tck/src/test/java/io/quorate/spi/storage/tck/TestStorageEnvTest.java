package io.quorate.spi.storage.tck;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.api.Test;

import java.nio.file.Path;

class TestStorageEnvTest {
    @Test
    void settingsRememberWhatWasRead() {
        var env = TestStorageEnv.forDirectory(Path.of("unused")).with("size", "1");
        assertEquals("1", env.settings().getString("size", ""));
        env.settings().rejectUnknown();
        assertThrows(
                IllegalArgumentException.class, env.with("typo", "1").settings()::rejectUnknown);
    }
}
