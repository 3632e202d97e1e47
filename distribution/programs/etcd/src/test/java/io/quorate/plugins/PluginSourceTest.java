package io.quorate.plugins;

import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

class PluginSourceTest {
    @Test
    void resolvingAnArtifactRestoresTheContextClassLoader(@TempDir Path home) throws IOException {
        Files.createDirectory(home.resolve("maven"));
        PluginSource source = new PluginSource("a:b:1", "", List.of(), Optional.of(home));
        ClassLoader original = Thread.currentThread().getContextClassLoader();

        IOException error =
                assertThrows(IOException.class, () -> source.fetch(home.resolve("plugin")));

        assertTrue(error.getMessage().startsWith("incompatible Maven Resolver"), error::getMessage);
        assertSame(original, Thread.currentThread().getContextClassLoader());
    }
}
