package io.quorate.engine.server.compat;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.engine.formats.bbolt.BoltFile;
import io.quorate.engine.formats.bbolt.BoltWriter;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

class ScratchFileTest {
    @TempDir Path directory;

    @Test
    void contentIsReadableOnlyThroughTheObject() throws IOException {
        byte[] secret = "confidential".getBytes(StandardCharsets.US_ASCII);
        var content = new ByteArrayOutputStream();
        BoltWriter.plan(sink -> sink.beginBucket(secret)).writeTo(content);
        Path path = Files.writeString(directory.resolve("scratch"), "left by a crash");
        try (ScratchFile file = ScratchFile.write(path, content::writeTo);
                BoltFile bolt = file.openBoltFile()) {
            assertFalse(
                    Files.readString(path, StandardCharsets.ISO_8859_1).contains("confidential"));
            assertArrayEquals(content.toByteArray(), file.readAllBytes());
            assertArrayEquals(secret, bolt.bucketNames().getFirst());
        }
        assertFalse(Files.exists(path));
    }

    @Test
    void failedWriteLeavesNoFile() {
        Path path = directory.resolve("scratch");
        ScratchFile.Writer failing =
                out -> {
                    throw new IOException("connection reset");
                };
        assertThrows(IOException.class, () -> ScratchFile.write(path, failing));
        assertFalse(Files.exists(path));
    }
}
