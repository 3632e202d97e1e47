package io.quorate.engine.server.network;

import io.quorate.api.gateway.GrpcGateway;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.memory.ServerMemory;
import io.quorate.engine.auth.Authentication;
import io.quorate.engine.node.Node;
import io.quorate.engine.state.StateReader;

import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Tells the listeners which connections have presented a valid token of the v3 API. The services
 * still authenticate each request themselves. Thread-safe.
 */
final class TokenAuthenticator implements ServerMemory.Authenticator {
    private static final Set<String> LOGIN_PATHS =
            Set.of("/etcdserverpb.Auth/Authenticate", "/v3/auth/authenticate");

    private final StateReader state;
    private final Authentication authentication;

    TokenAuthenticator(Node node) {
        this.state = node.state();
        this.authentication = node.authentication();
    }

    @Override
    public boolean isEnabled() {
        return state.auth().enabled();
    }

    @Override
    public boolean isLogin(String target) {
        return LOGIN_PATHS.contains(target.split("\\?", 2)[0]);
    }

    @Override
    public CompletableFuture<Boolean> verify(HttpRequest head) {
        String token = head.header("token");
        if (token.isEmpty()) token = GrpcGateway.token(head);
        // A password of the v2 API must not reach the authentication plugins as a token.
        if (token.isEmpty() || token.regionMatches(true, 0, "Basic ", 0, 6)) {
            return CompletableFuture.completedFuture(false);
        }
        return authentication
                .resolveCaller(token.replaceFirst("^Bearer ", ""))
                .handle((caller, failure) -> failure == null);
    }
}
