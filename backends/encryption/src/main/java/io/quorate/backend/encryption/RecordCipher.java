package io.quorate.backend.encryption;

import com.google.crypto.tink.aead.internal.InsecureNonceAesGcmJce;
import com.google.crypto.tink.prf.Prf;

import io.quorate.spi.storage.StorageException;

import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Encrypts the records of one store with AES-256-GCM. Thread-safe.
 *
 * <p>With random nonces, a key may encrypt at most 2^32 messages (NIST SP 800-38D, section 8.3),
 * which a busy member reaches within days. Records are therefore encrypted with subkeys, each
 * derived from a random ID. A new subkey is used whenever the store is opened and after 2^28
 * messages. No counter is stored, so a crash or a copied directory cannot reset one.
 *
 * <p>A ciphertext consists of the subkey ID (8 bytes), the nonce (12), the data and the tag (16).
 *
 * <p>The nonces are drawn here, although Tink's {@code Aead} could do that. It creates a random
 * number generator for each thread, which costs far more than the encryption, and the Raft loop
 * often runs on the new virtual thread of a request.
 */
final class RecordCipher {
    /** The difference in length between a ciphertext and its plaintext. */
    static final int OVERHEAD_BYTES = 36;

    private static final int KEY_BYTES = 32;
    private static final int NONCE_BYTES = 12;
    private static final int HEADER_BYTES = Long.BYTES + NONCE_BYTES;
    private static final long MESSAGES_PER_SUBKEY = 1L << 28;
    private static final int MAX_CACHED_SUBKEYS = 1024;
    private static final SecureRandom RANDOM = new SecureRandom();

    private final Prf subkeyDerivation;
    private final long messagesPerSubkey;
    private final Map<Long, InsecureNonceAesGcmJce> subkeysById = new ConcurrentHashMap<>();
    private volatile Subkey current;

    private record Subkey(long id, InsecureNonceAesGcmJce aead, AtomicLong messageCount) {}

    RecordCipher(Prf subkeyDerivation) {
        this(subkeyDerivation, MESSAGES_PER_SUBKEY);
    }

    RecordCipher(Prf subkeyDerivation, long messagesPerSubkey) {
        this.subkeyDerivation = subkeyDerivation;
        this.messagesPerSubkey = messagesPerSubkey;
        this.current = newSubkey(subkeyDerivation);
    }

    /** Encrypts a record, and binds it to its location, which is the associated data. */
    byte[] encrypt(byte[] plaintext, byte[] location) {
        Subkey subkey = current;
        while (subkey.messageCount.incrementAndGet() > messagesPerSubkey) {
            subkey = newSubkey(subkeyDerivation);
            current = subkey;
        }
        byte[] nonce = new byte[NONCE_BYTES];
        RANDOM.nextBytes(nonce);
        try {
            byte[] ciphertext = subkey.aead.encrypt(nonce, plaintext, HEADER_BYTES, location);
            ByteBuffer.wrap(ciphertext).putLong(subkey.id).put(nonce);
            return ciphertext;
        } catch (GeneralSecurityException e) {
            throw providerFailure(e);
        }
    }

    /**
     * Decrypts a record.
     *
     * @param description names the record in an error, without user data
     * @throws StorageException.CorruptionException if it was modified or written elsewhere
     */
    byte[] decrypt(byte[] ciphertext, byte[] location, Supplier<String> description) {
        if (ciphertext.length < OVERHEAD_BYTES) throw notAuthentic(description);
        InsecureNonceAesGcmJce aead = cachedSubkey(ByteBuffer.wrap(ciphertext).getLong());
        byte[] nonce = Arrays.copyOfRange(ciphertext, Long.BYTES, HEADER_BYTES);
        try {
            return aead.decrypt(nonce, ciphertext, HEADER_BYTES, location);
        } catch (GeneralSecurityException e) {
            throw notAuthentic(description);
        }
    }

    private InsecureNonceAesGcmJce cachedSubkey(long id) {
        InsecureNonceAesGcmJce aead = subkeysById.get(id);
        if (aead != null) return aead;
        if (subkeysById.size() >= MAX_CACHED_SUBKEYS) subkeysById.clear();
        aead = deriveSubkey(subkeyDerivation, id);
        subkeysById.put(id, aead);
        return aead;
    }

    private static Subkey newSubkey(Prf derivation) {
        long id = RANDOM.nextLong();
        return new Subkey(id, deriveSubkey(derivation, id), new AtomicLong());
    }

    private static InsecureNonceAesGcmJce deriveSubkey(Prf derivation, long id) {
        try {
            byte[] input = ByteBuffer.allocate(Long.BYTES).putLong(id).array();
            return new InsecureNonceAesGcmJce(derivation.compute(input, KEY_BYTES));
        } catch (GeneralSecurityException e) {
            throw providerFailure(e);
        }
    }

    /** The key was checked when the store was opened, so it is the data that is wrong. */
    private static StorageException notAuthentic(Supplier<String> description) {
        return new StorageException.CorruptionException(
                description.get()
                        + " fails authentication: it was modified, or copied from another place;"
                        + " restore the member from its peers or from a backup",
                null);
    }

    /** Converts an exception that valid input cannot cause. */
    static StorageException providerFailure(GeneralSecurityException e) {
        return new StorageException.FatalException(
                "the encryption plugin failed: " + e + "; check the JVM's security providers", e);
    }
}
