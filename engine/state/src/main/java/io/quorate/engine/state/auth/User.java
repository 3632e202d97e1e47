package io.quorate.engine.state.auth;

import java.util.List;

/**
 * A user as it is stored.
 *
 * @param password the bcrypt hash; empty for none
 * @param roles names, in order of their bytes
 * @param hasOptions whether the row says anything about {@code noPassword}: those of old etcds do
 *     not
 * @param noPassword whether no password can ever be right
 */
record User(
        String name, byte[] password, List<String> roles, boolean hasOptions, boolean noPassword) {
    static final String ROOT = "root";

    /** Whether the user may do everything: root is also the name of the role for that (SE-91). */
    boolean isRoot() {
        return roles.contains(ROOT);
    }

    User withRoles(List<String> newRoles) {
        return new User(name, password, List.copyOf(newRoles), hasOptions, noPassword);
    }

    User withPassword(byte[] newPassword) {
        return new User(name, newPassword, roles, hasOptions, noPassword);
    }
}
