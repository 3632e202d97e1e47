package io.quorate.api.client;

import io.quorate.api.proto.AuthGrpc;
import io.quorate.api.proto.AuthStatusRequest;
import io.quorate.api.proto.AuthStatusResponse;
import io.quorate.api.proto.AuthenticateRequest;
import io.quorate.api.proto.AuthenticateResponse;

/**
 * Client for the Auth service. For user and role management, pass the methods of {@code AuthGrpc}
 * to {@link Client#call}. Thread-safe. See {@link Client} for blocking and error handling.
 */
public final class AuthClient {
    private final Client client;

    AuthClient(Client client) {
        this.client = client;
    }

    /**
     * Authenticates a user and returns an auth token. A client configured with credentials does
     * this automatically.
     */
    public AuthenticateResponse authenticate(String user, String password) {
        return client.call(
                AuthGrpc.getAuthenticateMethod(),
                AuthenticateRequest.newBuilder().setName(user).setPassword(password).build());
    }

    /** Returns whether authentication is enabled, and the revision of the auth store. */
    public AuthStatusResponse status() {
        return client.call(AuthGrpc.getAuthStatusMethod(), AuthStatusRequest.getDefaultInstance());
    }
}
