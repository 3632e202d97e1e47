package io.quorate.api.tls;

import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;

import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Runs AES-GCM on throwaway data until the C2 compiler has compiled it (ADR 38).
 *
 * <p>The JDK uses the processor's AES and carry-less multiplication instructions only in methods
 * that C2 has compiled, and C2 selects methods by their number of invocations. Without a warm-up,
 * the first tens of thousands of TLS records are encrypted in software. Tiny records reach the same
 * count at a small fraction of that cost.
 */
public final class CipherWarmup {
    /** Twice the invocation threshold for C2 in {@code bin/etcd}, which rises while C2 is busy. */
    private static final int RECORDS = 30_000;

    private static final int RECORD_BYTES = 16;
    private static final int TAG_BYTES = 16;
    private static final int NONCE_BYTES = 12;

    private CipherWarmup() {}

    /**
     * Runs the warm-up on the calling thread, which takes a fraction of a second.
     *
     * @throws GeneralSecurityException if the JVM's providers reject the algorithm or the key
     */
    public static void run() throws GeneralSecurityException {
        Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
        var key = new SecretKeySpec(new byte[32], "AES");
        ByteBuffer nonce = ByteBuffer.allocate(NONCE_BYTES);
        ByteBuffer plaintext = ByteBuffer.allocate(RECORD_BYTES);
        ByteBuffer ciphertext = ByteBuffer.allocate(RECORD_BYTES + TAG_BYTES);
        for (int i = 0; i < RECORDS / 2; i++) {
            var parameters = new GCMParameterSpec(8 * TAG_BYTES, nonce.putInt(0, i).array());
            cipher.init(Cipher.ENCRYPT_MODE, key, parameters);
            cipher.doFinal(plaintext.clear(), ciphertext.clear());
            cipher.init(Cipher.DECRYPT_MODE, key, parameters);
            cipher.doFinal(ciphertext.flip(), plaintext.clear());
        }
    }
}
