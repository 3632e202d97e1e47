package io.quorate.backend.encryption;

import com.google.crypto.tink.prf.Prf;

import io.quorate.spi.storage.Keyspace;

import java.security.GeneralSecurityException;

/** The cryptographic operations on the records of a state store. Thread-safe. */
final class StateCipher {
    private final RecordCipher values;
    private final Prf keys;

    StateCipher(RecordCipher values, Prf keys) {
        this.values = values;
        this.keys = keys;
    }

    /** Encrypts a value, and binds it to its keyspace and to its key in the backend. */
    byte[] encrypt(Keyspace keyspace, byte[] storedKey, byte[] value) {
        return values.encrypt(value, qualify(keyspace, storedKey));
    }

    /** Reverses {@link #encrypt}; see {@link RecordCipher#decrypt}. */
    byte[] decrypt(Keyspace keyspace, byte[] storedKey, byte[] storedValue) {
        return values.decrypt(
                storedValue,
                qualify(keyspace, storedKey),
                () -> "a record in keyspace " + keyspace.id() + " of the state store");
    }

    /** Returns the HMAC of a key, truncated to {@code length} bytes. */
    byte[] blind(Keyspace keyspace, byte[] key, int length) {
        try {
            return keys.compute(qualify(keyspace, key), length);
        } catch (GeneralSecurityException e) {
            throw RecordCipher.providerFailure(e);
        }
    }

    private static byte[] qualify(Keyspace keyspace, byte[] key) {
        byte[] qualified = new byte[1 + key.length];
        qualified[0] = (byte) keyspace.id();
        System.arraycopy(key, 0, qualified, 1, key.length);
        return qualified;
    }
}
