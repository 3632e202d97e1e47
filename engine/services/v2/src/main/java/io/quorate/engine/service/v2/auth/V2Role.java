package io.quorate.engine.service.v2.auth;

import java.util.List;

/**
 * What its users may do with keys. A pattern is a key, or all that begin alike when it ends with a
 * star.
 *
 * @param read patterns of what may be read, in order
 * @param write patterns of what may be written, in order
 */
public record V2Role(String name, List<String> read, List<String> write) {
    static final String ROOT_NAME = "root";
    static final String GUEST_NAME = "guest";

    private static final List<String> ALL_KEYS = List.of("/*");

    /** May do everything, and nobody can change it. */
    static final V2Role ROOT = new V2Role(ROOT_NAME, ALL_KEYS, ALL_KEYS);

    /** Of those who do not say who they are. */
    static final V2Role GUEST = new V2Role(GUEST_NAME, ALL_KEYS, ALL_KEYS);

    /**
     * @param recursive whether all below the key is meant too
     */
    boolean allows(String key, boolean writing, boolean recursive) {
        return name.equals(ROOT_NAME)
                || (writing ? write : read)
                        .stream().anyMatch(pattern -> matches(pattern, key, recursive));
    }

    private static boolean matches(String pattern, String key, boolean recursive) {
        return pattern.endsWith("*")
                ? key.startsWith(pattern.substring(0, pattern.length() - 1))
                : !recursive && key.equals(pattern);
    }
}
