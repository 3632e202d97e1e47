package io.quorate.spi.authentication;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.quorate.spi.plugin.Stable;

import java.time.Instant;
import java.util.Optional;
import java.util.Set;

/**
 * An authenticated user. The server prefixes the name with that of the plugin, as in {@code
 * ldap:alice}, and never associates it with a local user.
 *
 * <p>A name has 1 to {@link #MAX_NAME_BYTES} bytes of UTF-8 and no control characters. The size is
 * limited because the identity is part of each log entry that the user proposes.
 *
 * @param user the name by which the identity provider knows the user
 * @param roles the names of 1 to {@link #MAX_ROLES} roles, of at most {@link #MAX_ROLES_BYTES} in
 *     total. A role that does not exist grants nothing. The role {@code root} grants everything
 * @param expiry when the credentials expire, if they do. A session also ends after {@code
 *     --authentication-session-ttl}
 */
@Stable(since = "1.0")
public record Identity(String user, Set<String> roles, Optional<Instant> expiry) {
    /** The maximum size of a user or role name, in bytes of UTF-8. */
    public static final int MAX_NAME_BYTES = 256;

    /** The maximum number of roles. */
    public static final int MAX_ROLES = 64;

    /** The maximum total size of the role names, in bytes of UTF-8. */
    public static final int MAX_ROLES_BYTES = 2048;

    /**
     * Validates the identity.
     *
     * @throws IllegalArgumentException if a name is invalid or a limit is exceeded
     */
    public Identity {
        requireNonNull(expiry, "expiry");
        checkName("user", user);
        roles = Set.copyOf(roles);
        int bytes = 0;
        for (String role : roles) bytes += checkName("role", role);
        if (roles.isEmpty() || roles.size() > MAX_ROLES || bytes > MAX_ROLES_BYTES) {
            throw new IllegalArgumentException(
                    "an identity needs 1 to %d roles of at most %d bytes in total, but has %d of %d bytes"
                            .formatted(MAX_ROLES, MAX_ROLES_BYTES, roles.size(), bytes));
        }
    }

    /** Creates an identity whose credentials do not expire. */
    public Identity(String user, Set<String> roles) {
        this(user, roles, Optional.empty());
    }

    /** Validates a name and returns its size in bytes. */
    static int checkName(String kind, String name) {
        int bytes = name.getBytes(UTF_8).length;
        if (bytes == 0
                || bytes > MAX_NAME_BYTES
                || name.codePoints().anyMatch(Identity::isForbidden)) {
            throw new IllegalArgumentException(
                    "a %s name must have 1 to %d bytes of UTF-8 and no control characters"
                            .formatted(kind, MAX_NAME_BYTES));
        }
        return bytes;
    }

    private static boolean isForbidden(int codePoint) {
        return Character.isISOControl(codePoint)
                || Character.getType(codePoint) == Character.SURROGATE;
    }
}
