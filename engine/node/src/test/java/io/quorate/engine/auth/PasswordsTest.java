package io.quorate.engine.auth;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.Base64;

final class PasswordsTest {
    @ParameterizedTest
    @CsvSource({"4,$2a$04$", "10,$2a$10$", "11,$2a$11$", "3,$2a$10$", "32,$2a$10$", "0,$2a$10$"})
    @Tag("SE-108")
    @Tag("FL-77")
    void invalidCostFallsBackToDefault(int cost, String prefix) {
        assertEquals(
                prefix, new String(hash(new Passwords(cost), "secret"), US_ASCII).substring(0, 7));
        assertEquals(10, Passwords.DEFAULT_COST);
    }

    /** Members should use the same cost, but must interoperate if they do not. */
    @Test
    @Tag("SE-108")
    void verifiesHashWithDifferentCost() {
        byte[] hash = hash(new Passwords(5), "secret");
        Passwords otherCostHasher = new Passwords(4);
        assertTrue(otherCostHasher.matches("secret", hash));
        assertFalse(otherCostHasher.matches("Secret", hash));
    }

    @Test
    void rejectsCallerWhileQueueIsFull() {
        Passwords passwords = new Passwords(4, 1, 0);
        byte[] hash = hash(passwords, "secret");
        EtcdException rejection =
                passwords.computeOnPool(() ->
                        assertThrows(EtcdException.class, () -> passwords.matches("secret", hash)));
        assertEquals(EtcdError.OVERLOADED, rejection.error());
        assertTrue(passwords.matches("secret", hash));
    }

    private static byte[] hash(Passwords passwords, String password) {
        return Base64.getDecoder().decode(passwords.hash(password));
    }
}
