package io.quorate.api.common;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

import java.io.FileInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

final class FileErrorsTest {
    @TempDir Path directory;

    @Test
    void streamsAndChannelsReportTheSameReason() throws IOException {
        Path file = Files.createFile(directory.resolve("file"));

        assertReason("no such file or directory", directory.resolve("missing"));
        assertReason("not a directory", file.resolve("child"));
        assertReason("is a directory", directory);
    }

    private static void assertReason(String reason, Path path) {
        Executable[] reads = {
            () -> Files.readAllBytes(path), () -> new FileInputStream(path.toFile()).close()
        };
        for (Executable read : reads) {
            IOException failure = assertThrows(IOException.class, read);
            assertEquals(
                    "open " + path + ": " + reason, FileErrors.describe("open", path, failure));
        }
    }
}
