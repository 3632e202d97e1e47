package io.quorate.spi.authentication.tck;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.quorate.spi.authentication.AuthenticationProvider;
import io.quorate.spi.authentication.Authenticator;
import io.quorate.spi.authentication.Credentials;
import io.quorate.spi.authentication.Decision;
import io.quorate.spi.authentication.Identity;
import io.quorate.spi.plugin.Settings;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** The contract of an authentication plugin. Each test opens its own authenticator. */
@Timeout(60)
public abstract class AuthenticatorContract {
    private static final int THREADS = 8;
    private static final int CALLS_PER_THREAD = 4;

    /** For subclasses. */
    protected AuthenticatorContract() {}

    /** Returns the provider under test. */
    protected abstract AuthenticationProvider provider();

    /** Returns settings with which the plugin accepts {@link #validCredentials}. */
    protected abstract Map<String, String> settings();

    /** Returns valid credentials whose password or token has at least 8 characters. */
    protected abstract Credentials validCredentials();

    /** Returns the user name that {@link #validCredentials} map to. */
    protected abstract String expectedUser();

    /** Returns the roles that {@link #validCredentials} map to. */
    protected abstract Set<String> expectedRoles();

    /**
     * Returns settings that refer to an identity provider that is down. Empty by default, for a
     * plugin that needs none.
     */
    protected Optional<Map<String, String>> settingsOfUnreachableProvider() {
        return Optional.empty();
    }

    /** Opens the plugin as the server does, which includes rejecting settings that it ignores. */
    protected final Authenticator open(Map<String, String> values) {
        AuthenticationProvider provider = provider();
        var settings = new Settings("authentication " + provider.name(), values);
        Authenticator authenticator = provider.open(settings);
        assertNotNull(authenticator, "open returned null");
        settings.rejectUnknown();
        return authenticator;
    }

    @Test
    public void providerHasValidNameAndSpiVersion() {
        AuthenticationProvider provider = provider();
        assertTrue(provider.name().matches("[a-z0-9-]+"), provider.name());
        assertFalse(provider.description().isBlank());
        assertEquals(AuthenticationProvider.SPI_MAJOR, provider.spiMajor());
        assertTrue(provider.spiMinor() <= AuthenticationProvider.SPI_MINOR);
    }

    @Test
    public void validCredentialsAreAcceptedRepeatedly() throws IOException {
        try (Authenticator authenticator = open(settings())) {
            assertAcceptsValidCredentials(authenticator);
            assertAcceptsValidCredentials(authenticator);
        }
    }

    /** The earlier login must not help, for example through a cache or a pooled connection. */
    @Test
    public void wrongSecretIsDeniedAfterValidLogin() throws IOException {
        String secret = secretOf(validCredentials());
        try (Authenticator authenticator = open(settings())) {
            assertAcceptsValidCredentials(authenticator);
            assertDenies(authenticator, withSecret(alter(secret)));
            assertDenies(authenticator, withSecret(secret.substring(0, secret.length() / 2)));
        }
    }

    /** LDAP, for example, treats a bind with an empty password as an anonymous one. */
    @Test
    public void emptySecretIsDenied() throws IOException {
        try (Authenticator authenticator = open(settings())) {
            assertDenies(authenticator, withSecret(""));
        }
    }

    /**
     * An exception would report a failure of the plugin, and keep later plugins from being asked.
     */
    @Test
    public void unrelatedCredentialsAreDeniedWithoutException() throws IOException {
        List<String> texts =
                List.of(
                        "",
                        " ",
                        "*",
                        "a.b.c",
                        "(a)\\",
                        "\"'",
                        "a\0b",
                        "é",
                        "x".repeat(Credentials.MAX_LENGTH));
        try (Authenticator authenticator = open(settings())) {
            for (String text : texts) {
                assertDenies(authenticator, new Credentials.BearerToken(text));
                assertDenies(authenticator, new Credentials.Password(text, "unrelated"));
                assertDenies(authenticator, new Credentials.Password(expectedUser(), text));
            }
        }
    }

    @Test
    public void rejectionDoesNotContainTheSecret() throws IOException {
        String secret = alter(secretOf(validCredentials()));
        try (Authenticator authenticator = open(settings())) {
            Decision decision = authenticator.authenticate(withSecret(secret));
            assertFalse(String.valueOf(decision).contains(secret), "the reason is logged");
        }
    }

    @Test
    public void concurrentCallsGetTheirOwnDecisions()
            throws InterruptedException, ExecutionException {
        Credentials wrongCredentials = withSecret(alter(secretOf(validCredentials())));
        try (Authenticator authenticator = open(settings());
                ExecutorService executor = Executors.newFixedThreadPool(THREADS)) {
            List<Callable<Boolean>> calls = new ArrayList<>();
            for (int i = 0; i < THREADS * CALLS_PER_THREAD; i++) {
                boolean valid = i % 2 == 0;
                calls.add(() -> {
                    if (valid) assertAcceptsValidCredentials(authenticator);
                    else assertDenies(authenticator, wrongCredentials);
                    return valid;
                });
            }
            for (Future<Boolean> result : executor.invokeAll(calls)) result.get();
        }
    }

    /** The server interrupts a call that times out. */
    @Test
    public void interruptedCallDoesNotAffectLaterCalls() throws IOException {
        Credentials credentials = validCredentials();
        try (Authenticator authenticator = open(settings())) {
            assertAcceptsValidCredentials(authenticator);
            Thread.currentThread().interrupt();
            try {
                var _ = authenticator.authenticate(credentials);
            } catch (IOException | RuntimeException allowed) {
                // The interrupted call itself may fail.
            } finally {
                Thread.interrupted();
            }
            assertAcceptsValidCredentials(authenticator);
        }
    }

    /** A member must start during an outage, and must not report it as a wrong password. */
    @Test
    public void unreachableProviderFailsCallsButNotOpen() {
        Optional<Map<String, String>> values = settingsOfUnreachableProvider();
        assumeTrue(values.isPresent(), "the plugin needs no identity provider");
        Credentials credentials = validCredentials();
        try (Authenticator authenticator = open(values.orElseThrow())) {
            for (int attempt = 0; attempt < 3; attempt++) {
                Throwable failure =
                        assertThrows(
                                IOException.class, () -> authenticator.authenticate(credentials));
                for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
                    assertFalse(
                            cause.toString().contains(secretOf(credentials)),
                            "the exception is logged");
                }
            }
        }
    }

    private void assertAcceptsValidCredentials(Authenticator authenticator) throws IOException {
        Decision decision = authenticator.authenticate(validCredentials());
        Identity identity =
                assertInstanceOf(Decision.Accept.class, decision, String.valueOf(decision))
                        .identity();
        assertEquals(expectedUser(), identity.user());
        assertEquals(expectedRoles(), identity.roles());
        assertTrue(identity.expiry().map(Instant.now()::isBefore).orElse(true), "already expired");
    }

    private static void assertDenies(Authenticator authenticator, Credentials credentials)
            throws IOException {
        Decision decision = authenticator.authenticate(credentials);
        assertNotNull(decision, "authenticate returned null");
        assertFalse(decision instanceof Decision.Accept, "accepted " + credentials);
    }

    private Credentials withSecret(String secret) {
        return switch (validCredentials()) {
            case Credentials.Password password -> new Credentials.Password(password.user(), secret);
            case Credentials.BearerToken _ -> new Credentials.BearerToken(secret);
        };
    }

    private static String secretOf(Credentials credentials) {
        return switch (credentials) {
            case Credentials.Password password -> password.password();
            case Credentials.BearerToken(String token) -> token;
        };
    }

    /** Changes a character near the end. The last one of Base64 text can have unused bits. */
    private static String alter(String secret) {
        char[] characters = secret.toCharArray();
        int index = characters.length - 5;
        characters[index] = characters[index] == '0' ? '1' : '0';
        return new String(characters);
    }
}
