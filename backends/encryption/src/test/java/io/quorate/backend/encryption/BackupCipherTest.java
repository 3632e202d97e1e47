package io.quorate.backend.encryption;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.spi.storage.StorageException.CorruptionException;
import io.quorate.spi.storage.StorageException.IncompatibleFormatException;

import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.util.Arrays;
import java.util.Base64;

class BackupCipherTest {
    static final String NAME = "a/b";
    static final byte[] CONTENT = "content".getBytes(UTF_8);

    /** {@link #CONTENT} in format 1 with the key A, computed with OpenSSL's AES-GCM. */
    static final byte[] FORMAT_1 =
            Base64.getDecoder()
                    .decode(
                            "AWZoeq34Yr13AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8D5Iq1iwQk4+hQRJAaUZUTiiZPGX+kzmI7l4Y=");

    /** Returns a cipher with one key per letter. */
    static BackupCipher cipher(String letters) {
        var text = new StringBuilder();
        letters.chars().forEach(letter -> text.repeat(letter, 42).append("A=\n"));
        return new BackupCipher(new KeyFile(Path.of("keys"), text.toString().getBytes(UTF_8)));
    }

    @Test
    void readsFormat1() {
        assertArrayEquals(CONTENT, cipher("A").decode(NAME, FORMAT_1));
    }

    @Test
    void writesWithPrimaryKeyAndReadsWithAnyKey() {
        assertArrayEquals(CONTENT, cipher("BA").decode(NAME, FORMAT_1));
        assertArrayEquals(CONTENT, cipher("B").decode(NAME, cipher("BA").encode(NAME, CONTENT)));
    }

    /** The nonce is constant, so a repeated key would repeat the encrypted data. */
    @Test
    void everyObjectHasItsOwnKey() {
        BackupCipher cipher = cipher("A");
        byte[] first = cipher.encode(NAME, new byte[64]);
        byte[] second = cipher.encode(NAME, new byte[64]);
        assertFalse(Arrays.equals(first, 45, 45 + 64, second, 45, 45 + 64));
    }

    @Test
    void missingKeyIsNamed() {
        Exception e =
                assertThrows(
                        IncompatibleFormatException.class,
                        () -> cipher("B").decode(NAME, FORMAT_1));
        assertTrue(
                e.getMessage().contains("a/b is encrypted with key 66687aadf862bd77"), e::toString);
    }

    @Test
    void anyModificationIsCorruption() {
        BackupCipher cipher = cipher("A");
        assertThrows(CorruptionException.class, () -> cipher.decode("a/c", FORMAT_1));
        for (int i = 0; i < FORMAT_1.length; i++) {
            byte[] truncated = Arrays.copyOf(FORMAT_1, i);
            assertThrows(CorruptionException.class, () -> cipher.decode(NAME, truncated));
            byte[] modified = FORMAT_1.clone();
            modified[i] ^= 1;
            assertThrows(CorruptionException.class, () -> cipher.decode(NAME, modified));
        }
    }
}
