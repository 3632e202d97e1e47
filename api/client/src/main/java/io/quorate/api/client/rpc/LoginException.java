package io.quorate.api.client.rpc;

/**
 * Indicates that an RPC was never sent because the implicit Authenticate RPC with the configured
 * credentials failed. Attached as the cause of the resulting status.
 */
public final class LoginException extends Exception {
    private static final long serialVersionUID = 1;

    LoginException() {
        super("authentication failed before the request was sent", null, false, false);
    }
}
