package io.quorate.backend.encryption;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.crypto.tink.subtle.AesGcmJce;

import org.junit.jupiter.api.Test;

import java.security.GeneralSecurityException;
import java.security.NoSuchAlgorithmException;
import java.security.Provider;
import java.security.SecureRandom;
import java.security.Security;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

class RecordCipherTest {
    private static final byte[] PLAINTEXT = {1, 2, 3};
    private static final byte[] LOCATION = {4};

    private final RecordCipher cipher = new RecordCipher(Arrays::copyOf);

    @Test
    void ciphertextIsSubkeyIdFollowedByThatOfTinksAead() throws GeneralSecurityException {
        byte[] ciphertext = cipher.encrypt(PLAINTEXT, LOCATION);
        byte[] subkey = Arrays.copyOf(Arrays.copyOf(ciphertext, Long.BYTES), 32);
        byte[] sealed = Arrays.copyOfRange(ciphertext, Long.BYTES, ciphertext.length);
        assertArrayEquals(PLAINTEXT, new AesGcmJce(subkey).decrypt(sealed, LOCATION));
    }

    @Test
    void newThreadsGetDistinctNoncesWithoutCreatingGenerators() throws InterruptedException {
        cipher.encrypt(PLAINTEXT, LOCATION);
        Set<String> nonces = ConcurrentHashMap.newKeySet();
        Runnable encrypt =
                () ->
                        nonces.add(
                                HexFormat.of()
                                        .formatHex(cipher.encrypt(PLAINTEXT, LOCATION), 8, 20));
        var provider = new CountingProvider();
        Security.insertProviderAt(provider, 1);
        try {
            for (int i = 0; i < 100; i++) Thread.startVirtualThread(encrypt).join();
        } finally {
            Security.removeProvider(provider.getName());
        }
        assertEquals(100, nonces.size());
        // The JDK replaces its own default generator once, because the providers have changed.
        assertTrue(provider.generators.get() <= 1, provider.generators + " generators");
    }

    /** Counts the instances of the default random number generator. */
    private static final class CountingProvider extends Provider {
        private static final long serialVersionUID = 1;

        final AtomicInteger generators = new AtomicInteger();

        CountingProvider() {
            super("counting", "1", "counts random number generators");
            SecureRandom random = new SecureRandom();
            Service original =
                    random.getProvider().getService("SecureRandom", random.getAlgorithm());
            putService(
                    new Service(this, "SecureRandom", "counted", "unused", null, null) {
                        @Override
                        public Object newInstance(Object parameter)
                                throws NoSuchAlgorithmException {
                            generators.incrementAndGet();
                            return original.newInstance(parameter);
                        }
                    });
        }
    }
}
