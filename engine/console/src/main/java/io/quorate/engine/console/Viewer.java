package io.quorate.engine.console;

import io.quorate.engine.state.AuthState;
import io.quorate.engine.state.Caller;
import io.quorate.engine.state.KeySpan;

import java.util.List;

/** The user that asks, with the users and roles of that moment. */
record Viewer(Caller caller, AuthState auth, List<KeySpan> readable) {
    Viewer(Caller caller, AuthState auth) {
        this(caller, auth, auth.readable(caller));
    }

    /** Everybody is root while auth is off. */
    boolean isRoot() {
        return auth.mayAll(caller);
    }

    void requireRoot() {
        auth.requireRoot(caller);
    }

    boolean mayRead(KeySpan keys) {
        return readable.stream().anyMatch(span -> span.holds(keys));
    }

    boolean mayRead(byte[] key) {
        return mayRead(KeySpan.only(key));
    }

    /**
     * Whether the id of a lease with these keys may be told. A user learns ids from the keys that
     * it reads. A lease without keys could be anybody's, and its id is enough to revoke it.
     */
    boolean mayKnowLeaseOf(List<byte[]> keys) {
        return keys.isEmpty() ? isRoot() : keys.stream().allMatch(this::mayRead);
    }

    boolean mayWrite(byte[] key) {
        return isRoot() || !auth.rolesAllowing(caller.user(), key, true).isEmpty();
    }
}
