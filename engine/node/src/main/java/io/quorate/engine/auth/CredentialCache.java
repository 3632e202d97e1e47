package io.quorate.engine.auth;

import io.quorate.api.common.Sha256;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BiPredicate;

/**
 * Caches recently verified passwords, because bcrypt takes about 100 ms of CPU time. v2 clients
 * send their password with every request. etcd's Go client logs in for each new stream, so all
 * clients of a stopped member log in at once while their leases run out. Only digests keyed with a
 * per-process secret are stored. Thread-safe.
 */
public final class CredentialCache {
    private static final int MAX_ENTRIES = 1000;
    private static final int SECRET_BYTES = 32;

    private final Passwords passwords;
    private final BiPredicate<String, byte[]> verifier;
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

    /** Creates an empty cache. */
    public CredentialCache(Passwords passwords) {
        this(passwords, Passwords::verify);
    }

    CredentialCache(Passwords passwords, BiPredicate<String, byte[]> verifier) {
        this.passwords = passwords;
        this.verifier = verifier;
        new SecureRandom().nextBytes(secret);
    }

    /** Returns whether a password matches a bcrypt hash, without waiting if it is cached. */
    public boolean matches(String password, byte[] hash) {
        return isCached(digest(password, hash)) || matchesInTurn(password, hash);
    }

    /**
     * Like {@link #matches}, but always waits in the queue of {@link Passwords}. A wrong guess thus
     * cannot be recognized by its delay before it has cost a hash.
     */
    public boolean matchesInTurn(String password, byte[] hash) {
        String digest = digest(password, hash);
        return passwords.computeOnPool(() -> {
            if (isCached(digest)) return true;
            if (!verifier.test(password, hash)) return false;
            synchronized (verifiedDigests) {
                verifiedDigests.put(digest, true);
            }
            return true;
        });
    }

    private boolean isCached(String digest) {
        synchronized (verifiedDigests) {
            return verifiedDigests.get(digest) != null;
        }
    }

    private String digest(String password, byte[] hash) {
        MessageDigest sha256 = Sha256.newDigest();
        sha256.update(secret);
        // The length keeps the end of a malformed hash from standing in for a password's start.
        sha256.update(ByteBuffer.allocate(Integer.BYTES).putInt(hash.length).array());
        sha256.update(hash);
        byte[] digest = sha256.digest(password.getBytes(StandardCharsets.UTF_8));
        return Base64.getEncoder().encodeToString(digest);
    }
}
