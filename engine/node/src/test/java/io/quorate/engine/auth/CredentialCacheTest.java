package io.quorate.engine.auth;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.state.model.EtcdException;

import org.junit.jupiter.api.Test;

import java.util.Base64;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;

final class CredentialCacheTest {
    private final AtomicInteger hashCount = new AtomicInteger();
    private final AtomicInteger loginCount = new AtomicInteger();

    @Test
    void simultaneousLoginsOfOneUserCostOneHash() {
        var passwords = new Passwords(4, 1, 200);
        CredentialCache cache = countingCache(passwords);
        byte[] hash = hash(passwords, "secret");
        try (var clients = Executors.newVirtualThreadPerTaskExecutor()) {
            for (int i = 0; i < 200; i++) {
                clients.execute(() -> {
                    if (cache.matchesInTurn("secret", hash)) loginCount.incrementAndGet();
                });
            }
        }
        assertEquals(200, loginCount.get());
        assertEquals(1, hashCount.get());
    }

    @Test
    void wrongAndFormerPasswordsAreRejectedAndAlwaysCostAHash() {
        var passwords = new Passwords(4);
        CredentialCache cache = countingCache(passwords);
        byte[] hash = hash(passwords, "secret");
        assertTrue(cache.matchesInTurn("secret", hash));
        assertFalse(cache.matchesInTurn("guess", hash));
        assertFalse(cache.matchesInTurn("guess", hash));
        assertFalse(cache.matchesInTurn("secret", hash(passwords, "changed")));
        assertEquals(4, hashCount.get());
    }

    @Test
    void fullQueueDoesNotRevealTheRightPassword() {
        var passwords = new Passwords(4, 1, 0);
        CredentialCache cache = countingCache(passwords);
        byte[] hash = hash(passwords, "secret");
        assertTrue(cache.matchesInTurn("secret", hash));
        passwords.computeOnPool(
                () -> assertThrows(EtcdException.class, () -> cache.matchesInTurn("secret", hash)));
    }

    private CredentialCache countingCache(Passwords passwords) {
        return new CredentialCache(
                passwords,
                (password, hash) -> {
                    hashCount.incrementAndGet();
                    return Passwords.verify(password, hash);
                });
    }

    private static byte[] hash(Passwords passwords, String password) {
        return Base64.getDecoder().decode(passwords.hash(password));
    }
}
