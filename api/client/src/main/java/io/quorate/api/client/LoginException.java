package io.quorate.api.client;

/**
 * The cause of a status that comes from the implicit Authenticate RPC with the configured
 * credentials. The requested RPC itself was never sent.
 */
public final class LoginException extends Exception {
    private static final long serialVersionUID = 1;

    LoginException() {
        super("authentication failed before the request was sent", null, false, false);
    }
}
