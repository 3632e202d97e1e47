package io.quorate.engine.service.console.status;

import io.quorate.engine.node.Auth;
import io.quorate.engine.node.proposal.ProposalValidator;
import io.quorate.engine.service.console.query.ConsoleException;
import io.quorate.engine.service.console.query.QueryContext;
import io.quorate.engine.service.console.query.QueryHandler;
import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;

/** Revokes the token of the request: first on this member, and then on all through the log. */
public record LogoutQuery(Auth auth) implements QueryHandler {
    /** Returns false if the cluster's protocol version allows only the first step. */
    @Override
    public Boolean execute(QueryContext context) {
        // Disabling authentication has ended all tokens.
        if (!context.user().auth().enabled()) return true;
        AuthCommand.Logout logout =
                auth.tokens()
                        .revokeLocally(context.user().caller().user(), context.request().token())
                        .orElseThrow(() ->
                                new ConsoleException(
                                        400, "this token has no ID, so it cannot be revoked"));
        try {
            // A page that is being closed does not wait for the response.
            context.request().proposeCleanup(ProposalValidator.validate(logout), Caller.ANONYMOUS);
            return true;
        } catch (EtcdException e) {
            auth.retry(logout);
            if (e.error() != EtcdError.NOT_CAPABLE) throw e;
            return false;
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
