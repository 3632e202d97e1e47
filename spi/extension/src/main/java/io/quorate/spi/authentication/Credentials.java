package io.quorate.spi.authentication;

import io.quorate.spi.plugin.Stable;

/**
 * The credentials that a client presents. They are untrusted input. No case is added within a major
 * version of this SPI.
 */
@Stable(since = "1.0")
public sealed interface Credentials {
    /** The maximum length of each component, in characters. The server rejects longer ones. */
    int MAX_LENGTH = 16 << 10;

    /** The user name and password of an {@code Authenticate} request. */
    record Password(String user, String password) implements Credentials {
        /** Omits the password. */
        @Override
        public String toString() {
            return "Password[user=" + user + "]";
        }
    }

    /**
     * The {@code token} or {@code authorization} header of a request.
     *
     * @param token the value, without a {@code Bearer} prefix (RFC 6750, section 2.1)
     */
    record BearerToken(String token) implements Credentials {
        /** Omits the token. */
        @Override
        public String toString() {
            return "BearerToken[]";
        }
    }
}
