package io.quorate.engine.node;

import static io.quorate.engine.settings.MemberSettings.MAX_REQUEST_BYTES;

import io.quorate.engine.auth.Authentication;
import io.quorate.engine.auth.LogoutRetrier;
import io.quorate.engine.node.codec.CommandCodec;
import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.state.StateReader;
import io.quorate.engine.state.auth.AuthState;
import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;

/** Identifies users and checks their permissions against the local state. Thread-safe. */
public final class Auth {
    private final NodeConfig config;
    private final StateReader state;
    private final Authentication authentication;
    private final LogoutRetrier logoutRetrier;

    Auth(
            NodeConfig config,
            StateReader state,
            Authentication authentication,
            LogoutRetrier logoutRetrier) {
        this.config = config;
        this.state = state;
        this.authentication = authentication;
        this.logoutRetrier = logoutRetrier;
    }

    /** Returns the current users and roles, as an immutable snapshot. */
    public AuthState state() {
        return state.auth();
    }

    /** Returns the component that issues tokens and resolves them to users. */
    public Authentication tokens() {
        return authentication;
    }

    /** Proposes a failed logout again in the background; see {@link LogoutRetrier#add}. */
    public void retry(AuthCommand.Logout logout) {
        logoutRetrier.add(logout);
    }

    /**
     * Checks a caller's permission for a command, as the apply loop would now.
     *
     * @throws EtcdException if the caller lacks it
     */
    public void requirePermission(Caller caller, Command command) {
        state.requirePermission(caller, command);
    }

    /**
     * Like {@link #requirePermission}, but with the error that proposing the command would have. As
     * in etcd, the size limit and the alarms take precedence over a missing permission.
     */
    public void requireProposable(Caller caller, Command command) {
        if (CommandCodec.encode(Long.MAX_VALUE, command, caller).length
                > config.get(MAX_REQUEST_BYTES)) {
            throw EtcdError.REQUEST_TOO_LARGE.exception();
        }
        state.checkAllowed(command, caller);
    }

    /** See {@link StateReader#v2IndexAtAuthEnable}. */
    public long v2IndexAtEnable() {
        return state.v2IndexAtAuthEnable();
    }
}
