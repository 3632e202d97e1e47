package io.quorate.engine.auth;

import io.quorate.engine.state.model.Caller;

import java.time.InstantSource;
import java.util.List;

/**
 * A user whom an authentication plugin has accepted.
 *
 * @param user the name, as {@code PLUGIN:USER}
 * @param roles not empty
 * @param expiry the end of the session, in seconds since the epoch
 */
record ExternalSession(String user, List<String> roles, long expiry) {
    ExternalSession {
        // A caller without external roles would be a local user.
        if (roles.isEmpty()) throw new IllegalArgumentException("an external user needs roles");
        roles = List.copyOf(roles);
    }

    Caller toCaller(long authRevision) {
        return new Caller(user, authRevision, roles);
    }

    boolean isExpired(InstantSource wallClock) {
        return wallClock.instant().getEpochSecond() >= expiry;
    }

    /** Returns an upper bound on the heap that the session retains, in bytes. */
    long memoryBytes() {
        long bytes = 128 + 2L * user.length();
        for (String role : roles) bytes += 56 + 2L * role.length();
        return bytes;
    }
}
