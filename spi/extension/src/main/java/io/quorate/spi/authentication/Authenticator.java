package io.quorate.spi.authentication;

import io.quorate.spi.plugin.Stable;

import java.io.IOException;

/** Verifies credentials. Implementations must be thread-safe. */
@Stable(since = "1.0")
public interface Authenticator extends AutoCloseable {
    /**
     * Verifies credentials. The server never passes the password of a local user, or a token that
     * it has issued itself.
     *
     * <p>The call may block. After {@code --authentication-timeout}, the server denies the request
     * and interrupts the thread. Neither the decision nor an exception may contain a secret,
     * because both are logged.
     *
     * @throws IOException if the credentials cannot be verified, for example because the identity
     *     provider is unreachable. As for any other exception, the server denies the request and
     *     asks no further plugin
     */
    Decision authenticate(Credentials credentials) throws IOException;

    /** Releases all resources. Calls to {@link #authenticate} may still be in progress. */
    @Override
    default void close() {}
}
