package io.quorate.backend.encryption;

import com.google.crypto.tink.prf.Prf;
import com.google.crypto.tink.subtle.Hkdf;
import com.google.crypto.tink.subtle.PrfHmacJce;
import com.google.crypto.tink.subtle.Random;

import io.quorate.spi.storage.BackupDecorator;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.RaftLogDecorator;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStoreDecorator;
import io.quorate.spi.storage.StorageDecorator;
import io.quorate.spi.storage.StorageDecoratorEnv;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider.Capabilities;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;

import javax.crypto.spec.SecretKeySpec;

/**
 * Derives the keys of a store with HKDF-SHA256 (RFC 5869) from one of the operator's keys and a
 * random salt. The store's metadata holds the key's ID and the salt. A store depends on that one
 * key for its whole life, and is rewritten when another key becomes the primary key.
 */
final class EncryptionDecorator implements StorageDecorator {
    private static final String FORMAT_FIELD = "format";
    private static final String KEY_ID_FIELD = "key-id";
    private static final String SALT_FIELD = "salt";
    private static final String FORMAT = "1";
    private static final String HMAC = "HMACSHA256";
    private static final int KEY_BYTES = 32;

    /** Encryption at most quadruples a record whose key and value have 20 bytes or more. */
    private static final int MAX_BATCH_GROWTH = 4;

    private final KeyFile keys;

    EncryptionDecorator(KeyFile keys) {
        this.keys = keys;
    }

    @Override
    public Map<String, String> newMetadata() {
        String salt = HexFormat.of().formatHex(Random.randBytes(KEY_BYTES));
        return Map.of(FORMAT_FIELD, FORMAT, KEY_ID_FIELD, keys.primaryId(), SALT_FIELD, salt);
    }

    @Override
    public void checkMetadata(Map<String, String> metadata) {
        if (!FORMAT.equals(metadata.get(FORMAT_FIELD))) {
            throw new StorageException.IncompatibleFormatException(
                    ("it has encryption format %s, but this plugin supports format %s; install the"
                                    + " version of the plugin that wrote it")
                            .formatted(metadata.get(FORMAT_FIELD), FORMAT));
        }
        operatorKey(metadata);
    }

    @Override
    public boolean needsRewrite(Map<String, String> metadata) {
        return !keys.primaryId().equals(metadata.get(KEY_ID_FIELD));
    }

    @Override
    public Capabilities capabilities(Capabilities backend) {
        // A blinded record has its key in its value.
        int maxKeyBytes = Math.min(backend.maxKeyBytes(), 1 << 20);
        return new Capabilities(
                maxKeyBytes,
                backend.maxValueBytes() - maxKeyBytes - BlindedKeyspace.VALUE_OVERHEAD_BYTES,
                backend.maxBatchBytes() / MAX_BATCH_GROWTH,
                backend.durable(),
                backend.stateInHeap());
    }

    @Override
    public RaftLogDecorator decorateLog(RaftLog log, StorageDecoratorEnv env) {
        return new EncryptedRaftLog(log, new RecordCipher(derive(env, "log entries")));
    }

    @Override
    public StateStoreDecorator decorateState(StateStore state, StorageDecoratorEnv env) {
        var values = new RecordCipher(derive(env, "state values"));
        var cipher = new StateCipher(values, derive(env, "state keys"));
        return new EncryptedStateStore(state, cipher, env);
    }

    @Override
    public Optional<BackupDecorator> backupDecorator() {
        return Optional.of(new BackupCipher(keys));
    }

    /** Returns HMAC-SHA256 with the store's key for one purpose. */
    private Prf derive(StorageDecoratorEnv env, String purpose) {
        Map<String, String> metadata = env.metadata();
        byte[] salt = HexFormat.of().parseHex(metadata.getOrDefault(SALT_FIELD, ""));
        byte[] info = ("quorate encryption: " + purpose).getBytes(StandardCharsets.US_ASCII);
        try {
            byte[] key = Hkdf.computeHkdf(HMAC, operatorKey(metadata), salt, info, KEY_BYTES);
            return new PrfHmacJce(HMAC, new SecretKeySpec(key, "HMAC"));
        } catch (GeneralSecurityException e) {
            throw RecordCipher.providerFailure(e);
        }
    }

    private byte[] operatorKey(Map<String, String> metadata) {
        String id = metadata.getOrDefault(KEY_ID_FIELD, "");
        return keys.find(id)
                .orElseThrow(() ->
                        new StorageException.IncompatibleFormatException(
                                ("it is encrypted with key %s, but %s has only the keys %s; add the"
                                                + " missing key to that file, after the first key."
                                                + " The data is unchanged")
                                        .formatted(id, keys.path(), keys.ids())));
    }
}
