package io.quorate.engine.service.console.query;

import io.quorate.engine.state.auth.AuthState;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.KeySpan;

import java.util.List;

/** The user who issued a query, with a snapshot of the users and roles. */
public record ConsoleUser(Caller caller, AuthState auth, List<KeySpan> readable) {
    public ConsoleUser(Caller caller, AuthState auth) {
        this(caller, auth, auth.readableSpans(caller));
    }

    /** Returns whether the user has the root role. Always true while auth is disabled. */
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
     * Returns whether the user may see the ID of a lease with these keys. Reading a key already
     * reveals its lease ID. A lease without keys could belong to anyone, and its ID suffices to
     * revoke it.
     */
    public boolean canSeeLease(List<byte[]> keys) {
        return isRoot() || (!keys.isEmpty() && keys.stream().allMatch(this::canRead));
    }

    public boolean canWrite(byte[] key) {
        return canWriteAll(List.of(key));
    }

    /** Returns whether the user may write each of the keys, which are in ascending order. */
    public boolean canWriteAll(List<byte[]> keys) {
        try {
            auth.requireWriteOnKeys(caller, keys);
            return true;
        } catch (EtcdException denied) {
            return false;
        }
    }
}
