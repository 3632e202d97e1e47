package io.quorate.spi.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.fuzz.FuzzInputs;
import io.quorate.fuzz.FuzzTarget;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Fuzz target for the metadata of a decorated store. */
class DecoratorMetadataFuzzTest {
    private final Path directory = FuzzInputs.createScratchDirectory();

    /** The input is the file without its checksum line. */
    @FuzzTarget(allowedExceptions = StorageException.CorruptionException.class, maxLength = 256)
    void metadata(byte[] input) throws IOException {
        String text = SmallFiles.withChecksum(new String(input, StandardCharsets.UTF_8));
        Path file = Files.writeString(directory.resolve(DecoratorMetadata.FILE_NAME), text);
        FileIo io = new SmallFileIo();
        DecoratorMetadata.write(io, directory, DecoratorMetadata.find(io, directory).orElseThrow());
        assertEquals(text, Files.readString(file));
    }

    static List<String> metadataSeeds() {
        return List.of("", "crc=1\nformat=1\nkey-id=a=b\nsalt=\n");
    }
}
