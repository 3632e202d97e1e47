package io.quorate.engine.service.console.query;

import io.quorate.engine.state.auth.AuthState;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.KeySpan;

import java.util.List;

/** The user that asks, with the users and roles of that moment. */
public record ConsoleUser(Caller caller, AuthState auth, List<KeySpan> readable) {
    public ConsoleUser(Caller caller, AuthState auth) {
        this(caller, auth, auth.readableSpans(caller));
    }

    /** Everybody is root while auth is off. */
    public boolean isRoot() {
        return auth.isUnrestricted(caller);
    }

    public void requireRoot() {
        auth.requireRoot(caller);
    }

    public boolean canRead(KeySpan keys) {
        return readable.stream().anyMatch(span -> span.contains(keys));
    }

    public boolean canRead(byte[] key) {
        return canRead(KeySpan.single(key));
    }

    /**
     * Whether the id of a lease with these keys may be told. A user learns ids from the keys that
     * it reads. A lease without keys could be anybody's, and its id is enough to revoke it.
     */
    public boolean canSeeLease(List<byte[]> keys) {
        return keys.isEmpty() ? isRoot() : keys.stream().allMatch(this::canRead);
    }

    public boolean canWrite(byte[] key) {
        return isRoot() || !auth.rolesAllowing(caller.user(), key, true).isEmpty();
    }
}
