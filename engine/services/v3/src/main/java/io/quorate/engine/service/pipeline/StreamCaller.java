package io.quorate.engine.service.pipeline;

import io.quorate.engine.node.Auth;
import io.quorate.engine.state.auth.AuthState;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdException;

import org.jspecify.annotations.Nullable;

import java.util.Arrays;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;

/**
 * The caller of an established stream, whose access is checked again before each message.
 * Thread-safe; no method blocks.
 *
 * <p>The checks use the current users and roles, but neither the token's expiry nor its auth
 * revision, because a client cannot replace the token of a stream. They fail once the user has been
 * deleted, has another password or has logged out with the token.
 */
public final class StreamCaller {
    private final Auth auth;
    private final Caller caller;
    private final byte @Nullable [] credential;
    private final BooleanSupplier isTokenRevoked;

    /**
     * Creates the caller.
     *
     * @param state the state in which the caller was authenticated
     */
    StreamCaller(Auth auth, AuthState state, Caller caller, BooleanSupplier isTokenRevoked) {
        this.isTokenRevoked = isTokenRevoked;
        this.auth = auth;
        this.caller = caller;
        this.credential = state.credentialOf(caller.user());
    }

    /** Returns the caller as it was authenticated when the stream began. */
    public Caller caller() {
        return caller;
    }

    /**
     * Returns an opaque value that is equal for callers of the same local user with the same
     * password.
     */
    public String account() {
        return caller.user() + "/" + Integer.toHexString(Arrays.hashCode(credential));
    }

    /** Returns whether the credentials still identify the caller, or none are needed. */
    public boolean isAuthenticated() {
        return passes((_, _) -> {});
    }

    /**
     * Requires that the caller's current roles allow reading all keys of a range.
     *
     * @throws EtcdException if they do not
     */
    public void requireRead(byte[] key, byte[] rangeEnd) {
        AuthState state = auth.state();
        state.requireRead(callerIn(state), key, rangeEnd);
    }

    /** Returns whether the caller may still read all keys of a range. */
    public boolean mayRead(byte[] key, byte[] rangeEnd) {
        return passes((state, current) -> state.requireRead(current, key, rangeEnd));
    }

    /** Returns whether the caller still has the role root, or needs none. */
    public boolean isRoot() {
        return passes(AuthState::requireRoot);
    }

    private boolean passes(BiConsumer<AuthState, Caller> check) {
        AuthState state = auth.state();
        if (!state.enabled()) return true;
        if (isTokenRevoked.getAsBoolean()) return false;
        if (!caller.isExternal()
                && (credential == null
                        || !Arrays.equals(credential, state.credentialOf(caller.user())))) {
            return false;
        }
        try {
            check.accept(state, callerIn(state));
            return true;
        } catch (EtcdException denied) {
            return false;
        }
    }

    private Caller callerIn(AuthState state) {
        return caller.authRevision() == 0
                ? caller
                : new Caller(caller.user(), state.revision(), caller.externalRoles());
    }
}
