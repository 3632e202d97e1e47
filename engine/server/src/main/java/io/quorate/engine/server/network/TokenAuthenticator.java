package io.quorate.engine.server.network;

import io.quorate.api.gateway.GrpcGateway;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.memory.ServerMemory;
import io.quorate.engine.node.Auth;

import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Tells the listeners which connections have presented a valid token of the v3 API. The services
 * still authenticate each request themselves. Thread-safe.
 */
final class TokenAuthenticator implements ServerMemory.Authenticator {
    private static final Set<String> LOGIN_PATHS =
            Set.of("/etcdserverpb.Auth/Authenticate", "/v3/auth/authenticate");

    private final Auth auth;

    TokenAuthenticator(Auth auth) {
        this.auth = auth;
    }

    @Override
    public boolean isEnabled() {
        return auth.state().enabled();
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
        return auth.tokens()
                .resolveCaller(token.replaceFirst("^Bearer ", ""))
                .handle((caller, failure) -> failure == null);
    }
}
