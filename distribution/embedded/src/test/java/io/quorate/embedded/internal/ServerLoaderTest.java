package io.quorate.embedded.internal;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

class ServerLoaderTest {
    @TempDir Path directory;

    @Test
    void onlyCopiesOfExitedJvmsAreDeleted() throws IOException {
        Path own = create("quorate-embedded-jars-1", "in-use");
        Path running = create("quorate-embedded-jars-2", "in-use", "a.jar");
        Path starting = create("quorate-embedded-jars-3");
        Path exited = create("quorate-embedded-jars-4", "a.jar", "b.jar");
        Path unrelated = create("quorate-embedded-5", "a.jar");

        ServerLoader.deleteAbandonedCopies(own);

        assertFalse(Files.exists(exited));
        assertTrue(Files.exists(own.resolve("in-use")));
        assertTrue(Files.exists(running.resolve("a.jar")));
        assertTrue(Files.exists(starting));
        assertTrue(Files.exists(unrelated.resolve("a.jar")));
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "creating a link needs a privilege")
    void symbolicLinkIsNotFollowed() throws IOException {
        Path unrelated = create("unrelated", "a.jar");
        Files.createSymbolicLink(directory.resolve("quorate-embedded-jars-2"), unrelated);

        ServerLoader.deleteAbandonedCopies(create("quorate-embedded-jars-1", "in-use"));

        assertTrue(Files.exists(unrelated.resolve("a.jar")));
    }

    private Path create(String name, String... files) throws IOException {
        Path copy = Files.createDirectory(directory.resolve(name));
        for (String file : files) Files.createFile(copy.resolve(file));
        return copy;
    }
}
