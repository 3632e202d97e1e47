package io.quorate.spi.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.spi.storage.StorageProvider.Part;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

class FormatMarkerTest {
    private final FileIo io = new SmallFileIo();

    @TempDir Path directory;

    private String rejectionMessage(FormatMarker marker) {
        return assertThrows(
                        StorageException.IncompatibleFormatException.class,
                        () -> marker.verifyOrCreate(io, directory))
                .getMessage();
    }

    @Test
    void createsMarkerAndReturnsStoredFormat() {
        assertEquals(2, new FormatMarker("file", Part.LOG, 2).verifyOrCreate(io, directory));
        assertEquals(2, new FormatMarker("file", Part.LOG, 2).verifyOrCreate(io, directory));
        assertEquals(2, new FormatMarker("file", Part.LOG, 5).verifyOrCreate(io, directory));
    }

    @Test
    void rejectsDirectoryOfAnotherPlugin() {
        new FormatMarker("xodus", Part.LOG, 1).verifyOrCreate(io, directory);
        assertEquals(
                directory
                        + " was written by \"xodus\" format 1; this server uses \"file\"."
                        + " Select the plugin that wrote it.",
                rejectionMessage(new FormatMarker("file", Part.LOG, 1)));
    }

    @Test
    void rejectsNewerFormatAndWrongPart() {
        new FormatMarker("file", Part.LOG, 3).verifyOrCreate(io, directory);
        assertEquals(
                directory
                        + " was written by \"file\" format 3; this server supports formats up to 2."
                        + " Start the release that wrote it, or a later one.",
                rejectionMessage(new FormatMarker("file", Part.LOG, 2)));
        assertEquals(
                directory
                        + " holds a Raft log, not a state store; check the data directories in the"
                        + " configuration.",
                rejectionMessage(new FormatMarker("file", Part.STATE, 3)));
    }

    @Test
    void detectsEverySingleBitFlip() throws IOException {
        FormatMarker marker = new FormatMarker("file", Part.STATE, 1);
        marker.verifyOrCreate(io, directory);
        Path path = directory.resolve("STAMP");
        byte[] originalBytes = Files.readAllBytes(path);
        for (int bit = 0; bit < originalBytes.length * 8; bit++) {
            byte[] corruptedBytes = originalBytes.clone();
            corruptedBytes[bit / 8] ^= (byte) (1 << bit % 8);
            Files.write(path, corruptedBytes);
            assertThrows(
                    StorageException.CorruptionException.class,
                    () -> marker.verifyOrCreate(io, directory));
        }
        Files.write(path, new byte[0]);
        assertThrows(
                StorageException.CorruptionException.class,
                () -> marker.verifyOrCreate(io, directory));
    }
}
