package io.quorate.engine.service.v2.auth;

import java.util.List;

/**
 * @param hash of the password, as bcrypt writes it
 * @param roles their names
 */
public record V2User(String name, String hash, List<String> roles) {
    /** Hides the hash. */
    @Override
    public String toString() {
        return "User[name=" + name + ", roles=" + roles + "]";
    }
}
