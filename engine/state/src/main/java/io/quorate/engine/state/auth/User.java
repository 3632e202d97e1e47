package io.quorate.engine.state.auth;

import io.quorate.engine.state.index.HeapSize;

import java.util.List;

/**
 * A stored user.
 *
 * @param password the bcrypt hash, or empty if there is none
 * @param roles the role names, sorted by their UTF-8 bytes
 * @param hasOptions whether the record has the options field, which old etcd versions did not write
 * @param noPassword whether password authentication is disabled for this user
 */
record User(
        String name, byte[] password, List<String> roles, boolean hasOptions, boolean noPassword) {
    static final String ROOT = "root";

    /** Returns whether the user has the role root, which grants full access. */
    boolean isRoot() {
        return roles.contains(ROOT);
    }

    /** Returns an upper bound on the heap usage, including that of the maps during an update. */
    long memoryBytes() {
        long bytes = 192 + AuthState.memoryBytes(name) + HeapSize.ofArray(password.length);
        for (String role : roles) bytes += AuthState.memoryBytes(role);
        return bytes;
    }

    User withRoles(List<String> newRoles) {
        return new User(name, password, List.copyOf(newRoles), hasOptions, noPassword);
    }

    User withPassword(byte[] newPassword) {
        return new User(name, newPassword, roles, hasOptions, noPassword);
    }
}
