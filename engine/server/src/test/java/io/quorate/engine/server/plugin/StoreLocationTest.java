package io.quorate.engine.server.plugin;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.api.common.ConfigException;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

class StoreLocationTest {
    @TempDir Path root;

    /** The data directory is a link to "volume", and the WAL directory does not exist yet. */
    @BeforeEach
    void createLinks() throws IOException {
        Files.createDirectories(root.resolve("volume/sub"));
        Files.createDirectory(root.resolve("other"));
        link("data", Path.of("volume"));
        link("absolute", root.resolve("data/sub"));
        link("dangling", Path.of("wal/new"));
        link("other/relative", Path.of("../absolute"));
        link("volume/outward", root.resolve("other"));
        link("loop", Path.of("loop/loop"));
    }

    private void link(String name, Path target) throws IOException {
        Files.createSymbolicLink(root.resolve(name), target);
    }

    private void check(String scheme, String path) {
        StoreLocation.requireOutside(
                "backup",
                URI.create(scheme + "://" + root.toUri().getRawPath() + path),
                List.of(
                        root.resolve("data"),
                        Path.of("").toAbsolutePath().relativize(root.resolve("wal"))));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "data",
                "data/",
                "data/a/b",
                "%64ata/a",
                "volume/a",
                "wal/a",
                "other/../data/a",
                "absolute/a",
                "absolute/../a",
                "dangling",
                "other/relative/a",
                "data/outward/a"
            })
    void locationInTheMembersDataIsRejected(String path) {
        assertThrows(ConfigException.class, () -> check("file", path));
        assertThrows(ConfigException.class, () -> check("FILE", path));
        check("s3", path);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "data-backup", "data/../other", "other/a", "loop/a"})
    void otherLocationIsAccepted(String path) {
        assertDoesNotThrow(() -> check("file", path));
    }
}
