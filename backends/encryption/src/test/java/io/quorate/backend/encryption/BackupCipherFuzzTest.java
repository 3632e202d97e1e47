package io.quorate.backend.encryption;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;

import io.quorate.fuzz.FuzzTarget;
import io.quorate.spi.storage.StorageException.CorruptionException;
import io.quorate.spi.storage.StorageException.IncompatibleFormatException;

import java.util.List;

/** Fuzz target for encrypted backup objects. */
class BackupCipherFuzzTest {
    private static final BackupCipher CIPHER = BackupCipherTest.cipher("A");

    @FuzzTarget(
            allowedExceptions = {CorruptionException.class, IncompatibleFormatException.class},
            maxLength = 256)
    void object(byte[] input) {
        assertArrayEquals(BackupCipherTest.CONTENT, CIPHER.decode(BackupCipherTest.NAME, input));
    }

    static List<byte[]> objectSeeds() {
        return List.of(BackupCipherTest.FORMAT_1);
    }
}
