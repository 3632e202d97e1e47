package io.quorate.spi.storage;

import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.quorate.fuzz.FuzzInputs;
import io.quorate.fuzz.FuzzTarget;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.CRC32C;

/** Fuzz target for the format marker of a data directory. */
class FormatMarkerFuzzTest {
    private final Path directory = FuzzInputs.createScratchDirectory();

    /** The input is the file without its checksum line. */
    @FuzzTarget(
            allowedExceptions = {
                StorageException.CorruptionException.class,
                StorageException.IncompatibleFormatException.class
            },
            maxLength = 256)
    void marker(byte[] input) throws IOException {
        var crc = new CRC32C();
        crc.update(input);
        String text = new String(input, ISO_8859_1) + "crc=%x\n".formatted(crc.getValue());
        Files.writeString(directory.resolve("STAMP"), text, ISO_8859_1);
        var marker = new FormatMarker("file", StorageProvider.Part.LOG, 2);
        int format = marker.verifyOrCreate(new SmallFileIo(), directory);
        assertTrue(format == 1 || format == 2, text);
    }

    static List<String> markerSeeds() {
        return List.of("plugin=file\npart=log\nformat=1\n");
    }
}
