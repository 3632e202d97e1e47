package io.quorate.backend.encryption;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.crypto.tink.aead.internal.InsecureNonceAesGcmJce;
import com.google.crypto.tink.subtle.Hkdf;

import io.quorate.spi.storage.BackupDecorator;
import io.quorate.spi.storage.StorageException;

import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.zip.CRC32C;

/**
 * Encrypts backup objects with AES-256-GCM. Thread-safe.
 *
 * <p>Each object has its own key, derived with HKDF-SHA256 (RFC 5869) from one of the operator's
 * keys and a random salt, so the nonce can be constant. The header and the name are the associated
 * data.
 *
 * <pre>
 * format (1 byte) | key ID (8) | salt (32) | CRC-32C of these fields (4) | data | tag (16)
 * </pre>
 *
 * <p>The checksum distinguishes a corrupt key ID from a key that is missing.
 */
final class BackupCipher implements BackupDecorator {
    private static final byte FORMAT = 1;
    private static final int KEY_BYTES = 32;
    private static final int NONCE_BYTES = 12;
    private static final int TAG_BYTES = 16;
    private static final int SALT_OFFSET = 1 + Long.BYTES;
    private static final int CHECKSUM_OFFSET = SALT_OFFSET + KEY_BYTES;
    private static final int HEADER_BYTES = CHECKSUM_OFFSET + Integer.BYTES;
    private static final byte[] PURPOSE = "quorate encryption: backup objects".getBytes(UTF_8);
    private static final SecureRandom RANDOM = new SecureRandom();

    private final KeyFile keys;

    BackupCipher(KeyFile keys) {
        this.keys = keys;
    }

    @Override
    public byte[] encode(String name, byte[] content) {
        byte[] salt = new byte[KEY_BYTES];
        RANDOM.nextBytes(salt);
        byte[] header = new byte[HEADER_BYTES];
        ByteBuffer.wrap(header)
                .put(FORMAT)
                .put(HexFormat.of().parseHex(keys.primaryId()))
                .put(salt)
                .putInt(checksum(header));
        try {
            byte[] encoded =
                    cipher(name, header)
                            .encrypt(
                                    new byte[NONCE_BYTES],
                                    content,
                                    HEADER_BYTES,
                                    associatedData(name, header));
            System.arraycopy(header, 0, encoded, 0, HEADER_BYTES);
            return encoded;
        } catch (GeneralSecurityException e) {
            throw RecordCipher.providerFailure(e);
        }
    }

    @Override
    public byte[] decode(String name, byte[] encoded) {
        if (encoded.length < HEADER_BYTES + TAG_BYTES
                || ByteBuffer.wrap(encoded).getInt(CHECKSUM_OFFSET) != checksum(encoded)) {
            throw notAuthentic(name);
        }
        if (encoded[0] != FORMAT) {
            throw new StorageException.IncompatibleFormatException(
                    "backup object %s has encryption format %d, but this plugin supports format %d; install the version of the plugin that wrote it"
                            .formatted(name, encoded[0], FORMAT));
        }
        InsecureNonceAesGcmJce cipher = cipher(name, encoded);
        try {
            return cipher.decrypt(
                    new byte[NONCE_BYTES], encoded, HEADER_BYTES, associatedData(name, encoded));
        } catch (GeneralSecurityException e) {
            throw notAuthentic(name);
        }
    }

    /** Returns the cipher of the object that starts with a header. */
    private InsecureNonceAesGcmJce cipher(String name, byte[] header) {
        String id = HexFormat.of().formatHex(header, 1, SALT_OFFSET);
        byte[] operatorKey = keys.find(id).orElseThrow(() -> missingKey(name, id));
        byte[] salt = Arrays.copyOfRange(header, SALT_OFFSET, CHECKSUM_OFFSET);
        try {
            return new InsecureNonceAesGcmJce(
                    Hkdf.computeHkdf("HMACSHA256", operatorKey, salt, PURPOSE, KEY_BYTES));
        } catch (GeneralSecurityException e) {
            throw RecordCipher.providerFailure(e);
        }
    }

    private static byte[] associatedData(String name, byte[] header) {
        byte[] nameBytes = name.getBytes(UTF_8);
        return ByteBuffer.allocate(HEADER_BYTES + nameBytes.length)
                .put(header, 0, HEADER_BYTES)
                .put(nameBytes)
                .array();
    }

    private static int checksum(byte[] header) {
        var crc = new CRC32C();
        crc.update(header, 0, CHECKSUM_OFFSET);
        return (int) crc.getValue();
    }

    private StorageException missingKey(String name, String id) {
        return new StorageException.IncompatibleFormatException(
                "backup object %s is encrypted with key %s, but %s has only the keys %s; add the missing key to that file, after the first key, or name another file with --storage-setting=encryption.key-file=FILE"
                        .formatted(name, id, keys.path(), keys.ids()));
    }

    private static StorageException notAuthentic(String name) {
        return new StorageException.CorruptionException(
                "backup object " + name + " fails authentication: it was modified or renamed",
                null);
    }
}
