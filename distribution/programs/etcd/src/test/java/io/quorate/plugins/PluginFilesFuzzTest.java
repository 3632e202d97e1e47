package io.quorate.plugins;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.api.common.DurableFiles;
import io.quorate.fuzz.FuzzInputs;
import io.quorate.fuzz.FuzzTarget;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/** Fuzz targets for plugin checksum files and archives. */
class PluginFilesFuzzTest {
    private static final String SHA256_OF_EMPTY =
            "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";

    private final Path directory = FuzzInputs.createScratchDirectory();

    /** Uses the input both as a {@code .sha256} file and as a {@code SHA256SUMS} file. */
    @FuzzTarget(allowedExceptions = IOException.class, maxLength = 512)
    void checksums(byte[] input) throws IOException {
        Path jar = Files.write(directory.resolve("a.jar"), new byte[0]);
        Files.write(directory.resolve("SHA256SUMS"), input);
        try {
            Checksums.requireMatch(jar, new String(input, UTF_8), "a.jar");
        } finally {
            Checksums.verify(directory);
        }
        assertTrue(new String(input, UTF_8).contains(SHA256_OF_EMPTY + "  a.jar"));
    }

    static List<String> checksumsSeeds() {
        return List.of(SHA256_OF_EMPTY + "  a.jar\n");
    }

    /**
     * Treats each input line as the name of a zip entry. No entry may escape the plugin directory.
     */
    @FuzzTarget(allowedExceptions = IOException.class, maxLength = 512, saveGeneratedInputs = false)
    void archive(byte[] input) throws IOException {
        Path zip = directory.resolve("plugin.zip");
        try (var out = new ZipOutputStream(Files.newOutputStream(zip))) {
            for (String name : new String(input, UTF_8).split("\n")) {
                out.putNextEntry(new ZipEntry(name));
            }
        }
        Path pluginDirectory = directory.resolve("plugin");
        DurableFiles.deleteTree(pluginDirectory);
        source(zip.toString()).fetch(Files.createDirectory(pluginDirectory));
        try (Stream<Path> files = Files.list(directory)) {
            assertEquals(List.of(pluginDirectory, zip), files.sorted().toList());
        }
    }

    static List<String> archiveSeeds() {
        return List.of("a.jar\nlib/\nlib/b.jar\nlib\\c.jar\nREADME");
    }

    @Test
    void zipEntryCannotEscapePluginDirectory() throws IOException {
        archive("../a.jar".getBytes(UTF_8));
    }

    @Test
    void invalidFileNameOrUrlIsAnIoError() {
        assertThrows(IOException.class, () -> archive("a\0.jar".getBytes(UTF_8)));
        for (String url : List.of("https://127.0.0.1/a b.jar", "https:///a.jar")) {
            assertThrows(IOException.class, () -> source(url).fetch(directory));
        }
    }

    private static PluginSource source(String text) {
        return new PluginSource(text, "", List.of(), Optional.empty());
    }
}
