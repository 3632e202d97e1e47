package io.quorate.engine.node;

import io.quorate.engine.auth.Authentication;
import io.quorate.engine.state.StateReader;
import io.quorate.engine.state.auth.AuthState;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdException;

/** Identifies users and checks their permissions against the local state. Thread-safe. */
public final class Auth {
    private final NodeComponents node;

    Auth(NodeComponents node) {
        this.node = node;
    }

    /** Returns the current users and roles, as an immutable snapshot. */
    public AuthState state() {
        return node.state.auth();
    }

    /** Returns the component that issues tokens and resolves them to users. */
    public Authentication tokens() {
        return node.authentication;
    }

    /**
     * Checks a caller's permission for a command, as the apply loop would now.
     *
     * @throws EtcdException if the caller lacks it
     */
    public void requirePermission(Caller caller, Command command) {
        node.state.requirePermission(caller, command);
    }

    /** See {@link StateReader#v2IndexAtAuthEnable}. */
    public long v2IndexAtEnable() {
        return node.state.v2IndexAtAuthEnable();
    }
}
