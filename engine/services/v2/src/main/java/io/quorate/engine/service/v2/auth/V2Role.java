package io.quorate.engine.service.v2.auth;

import static io.quorate.engine.service.v2.auth.AccountJson.orEmpty;

import org.jspecify.annotations.Nullable;

import java.util.List;

/**
 * A v2 role and its key permissions. A pattern is either a key or, if it ends with {@code *}, a
 * prefix.
 *
 * @param read the readable patterns, sorted; null if the role was created without them
 * @param write the writable patterns, likewise
 */
public record V2Role(String name, @Nullable List<String> read, @Nullable List<String> write) {
    static final String ROOT_NAME = "root";
    static final String GUEST_NAME = "guest";

    private static final List<String> ALL_KEYS = List.of("/*");

    /** The built-in root role, which allows everything and cannot be modified. */
    static final V2Role ROOT = new V2Role(ROOT_NAME, ALL_KEYS, ALL_KEYS);

    /** The initial role of anonymous clients. */
    static final V2Role GUEST = new V2Role(GUEST_NAME, ALL_KEYS, ALL_KEYS);

    /**
     * Returns whether this role permits an access.
     *
     * @param recursive whether the access includes all descendants of the key
     */
    boolean allows(String key, boolean isWrite, boolean recursive) {
        return name.equals(ROOT_NAME)
                || orEmpty(isWrite ? write : read).stream()
                        .anyMatch(pattern -> matches(pattern, key, recursive));
    }

    private static boolean matches(String pattern, String key, boolean recursive) {
        return pattern.endsWith("*")
                ? key.startsWith(pattern.substring(0, pattern.length() - 1))
                : !recursive && key.equals(pattern);
    }
}
