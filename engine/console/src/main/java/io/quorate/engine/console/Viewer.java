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

    boolean mayWrite(byte[] key) {
        return isRoot() || !auth.rolesAllowing(caller.user(), key, true).isEmpty();
    }
}
