package io.quorate.engine.service.console.status;

import io.quorate.engine.auth.Passwords;
import io.quorate.engine.service.console.query.ConsoleException;
import io.quorate.engine.service.console.query.QueryContext;
import io.quorate.engine.service.console.query.QueryHandler;
import io.quorate.engine.service.pipeline.RequestContext;
import io.quorate.engine.state.auth.AuthState;
import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;

/** Changes the password of a local user who knows the current one. etcd's API needs root. */
public record OwnPasswordQuery(Passwords passwords) implements QueryHandler {
    @Override
    public Boolean execute(QueryContext context) {
        RequestContext request = context.request();
        Caller caller = request.authenticateLinearizably();
        AuthState verified = request.authState();
        if (caller.isExternal() || !verified.enabled()) {
            throw EtcdError.PERMISSION_DENIED.exception();
        }
        String password = context.arguments().text("password");
        if (password.isEmpty()) throw new ConsoleException(400, "The new password is empty.");
        if (!passwords.matches(
                context.arguments().text("current"), verified.passwordHash(caller.user()))) {
            throw new ConsoleException(403, "The current password is wrong.");
        }
        var change = new AuthCommand.UserChangePassword(caller.user(), passwords.hash(password));
        try {
            request.propose(change.asOwner(), new Caller(caller.user(), verified.revision()));
            return true;
        } catch (EtcdException e) {
            if (e.error() != EtcdError.NOT_CAPABLE) throw e;
            throw new ConsoleException(
                    400,
                    "Only root can change a password while the cluster's protocol version is below 4. Ask a user with the role root.");
        }
    }

    @Override
    public boolean requiresCurrentAuthRevision() {
        return false;
    }

    @Override
    public boolean isWrite() {
        return true;
    }
}
