package com.example.rocks;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.tck.BlackBoxContract;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

class RocksBlackBoxTest extends BlackBoxContract {
    @Override
    protected StorageProvider provider() {
        return new RocksStorageProvider();
    }

    @Test
    void manifestChecksumsAreVerifiedBeforeRocksDbOpensIt(@TempDir Path database)
            throws IOException {
        new RocksDatabase(database, 1 << 20, 1 << 20).release();
        ManifestVerifier.verify(database);
        Path manifest = database.resolve(Files.readString(database.resolve("CURRENT")).strip());
        byte[] content = Files.readAllBytes(manifest);
        content[content.length - 1]++;
        Files.write(manifest, content);

        var failure =
                assertThrows(
                        StorageException.CorruptionException.class,
                        () -> new RocksDatabase(database, 1 << 20, 1 << 20));
        assertTrue(failure.getMessage().contains("has a wrong checksum"), failure.getMessage());
    }
}
