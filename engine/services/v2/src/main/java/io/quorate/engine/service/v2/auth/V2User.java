package io.quorate.engine.service.v2.auth;

import java.util.List;

/**
 * A v2 user.
 *
 * @param hash the bcrypt hash of the password
 * @param roles the role names
 */
public record V2User(String name, String hash, List<String> roles) {
    /** Omits the hash. */
    @Override
    public String toString() {
        return "User[name=" + name + ", roles=" + roles + "]";
    }
}
