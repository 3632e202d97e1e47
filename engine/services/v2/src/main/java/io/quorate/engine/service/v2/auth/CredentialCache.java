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
 * Passwords that were right not long ago. Clients of the v2 API show theirs with each request, and
 * to hold one against its hash takes a tenth of a second of a processor. What is remembered is a
 * digest that is of no use elsewhere. Any thread.
 */
public final class CredentialCache {
    private static final int MAX_ENTRIES = 1000;
    private static final int SECRET_BYTES = 32;

    private final Passwords passwords;
    private final byte[] secret = new byte[SECRET_BYTES];

    /** Guarded by itself; the one that was not asked for longest goes first. */
    private final Map<String, Boolean> verified =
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

    /** Whether a password has this bcrypt hash. */
    boolean matches(String password, byte[] hash) {
        String digest = digest(password, hash);
        synchronized (verified) {
            if (verified.get(digest) != null) {
                return true;
            }
        }
        if (!passwords.matches(password, hash)) {
            return false;
        }
        synchronized (verified) {
            verified.put(digest, true);
        }
        return true;
    }

    private String digest(String password, byte[] hash) {
        try {
            MessageDigest sha = MessageDigest.getInstance("SHA-256");
            sha.update(secret);
            sha.update(hash);
            byte[] digest = sha.digest(password.getBytes(StandardCharsets.UTF_8));
            return Base64.getEncoder().encodeToString(digest);
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("every Java has SHA-256", e);
        }
    }
}
