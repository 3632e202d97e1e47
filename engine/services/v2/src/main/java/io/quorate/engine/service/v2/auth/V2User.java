package io.quorate.engine.service.v2.auth;

import org.jspecify.annotations.Nullable;

import java.util.List;

/**
 * A v2 user.
 *
 * @param hash the bcrypt hash of the password
 * @param roles the role names; null if the user was created without them
 */
public record V2User(String name, String hash, @Nullable List<String> roles) {
    /** Omits the hash. */
    @Override
    public String toString() {
        return "User[name=" + name + ", roles=" + roles + "]";
    }
}
