package io.quorate.engine.service.v2.auth;

import io.quorate.engine.auth.Passwords;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Caches recently verified passwords, because v2 clients send their password with every request and
 * bcrypt takes about 100 ms of CPU time. Only digests keyed with a per-process secret are stored.
 * Thread-safe.
 */
public final class CredentialCache {
    private static final int MAX_ENTRIES = 1000;
    private static final int SECRET_BYTES = 32;

    private final Passwords passwords;
    private final byte[] secret = new byte[SECRET_BYTES];

    /** An LRU set. Guarded by its own monitor. */
    private final Map<String, Boolean> verifiedDigests =
            new LinkedHashMap<>(16, 0.75f, true) {
                private static final long serialVersionUID = 1;

                @Override
                protected boolean removeEldestEntry(Map.Entry<String, Boolean> eldest) {
                    return size() > MAX_ENTRIES;
                }
            };

    public CredentialCache(Passwords passwords) {
        this.passwords = passwords;
        new SecureRandom().nextBytes(secret);
    }

    /** Returns whether a password matches a bcrypt hash. */
    boolean matches(String password, byte[] hash) {
        String digest = digest(password, hash);
        synchronized (verifiedDigests) {
            if (verifiedDigests.get(digest) != null) {
                return true;
            }
        }
        if (!passwords.matches(password, hash)) {
            return false;
        }
        synchronized (verifiedDigests) {
            verifiedDigests.put(digest, true);
        }
        return true;
    }

    private String digest(String password, byte[] hash) {
        try {
            MessageDigest sha256 = MessageDigest.getInstance("SHA-256");
            sha256.update(secret);
            sha256.update(hash);
            byte[] digest = sha256.digest(password.getBytes(StandardCharsets.UTF_8));
            return Base64.getEncoder().encodeToString(digest);
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("SHA-256 is required on every JVM", e);
        }
    }
}
