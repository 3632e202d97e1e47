package io.quorate.api.client.rpc;

import static io.quorate.api.client.rpc.ClientPolicy.Rule.LEAVES_BAD_MEMBERS;

import io.grpc.Channel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.proto.AuthGrpc;
import io.quorate.api.proto.AuthenticateRequest;
import io.quorate.api.proto.AuthenticateResponse;

import org.jspecify.annotations.Nullable;

import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Exchanges the credentials of a client for an auth token, and caches it. Thread-safe.
 *
 * <p>The calls on one connection share a login, because each costs the member a bcrypt hash. Calls
 * on other connections do not wait for that login, because its member may be frozen.
 */
final class Login {
    private final RpcClient client;
    private final ClientConfig.Credentials credentials;
    private final AtomicReference<@Nullable String> token = new AtomicReference<>();
    private final Map<Channel, CompletableFuture<Optional<String>>> pending =
            new ConcurrentHashMap<>();

    Login(RpcClient client, ClientConfig.Credentials credentials) {
        this.client = client;
        this.credentials = credentials;
    }

    /** Returns the token, which is empty if authentication is disabled in the cluster. */
    CompletableFuture<Optional<String>> token(Channel connection) {
        String cached = token.get();
        if (cached != null) return CompletableFuture.completedFuture(Optional.of(cached));
        var result = new CompletableFuture<Optional<String>>();
        var running = pending.putIfAbsent(connection, result);
        if (running != null) return running;
        try {
            authenticate(connection, result);
        } catch (RuntimeException | Error e) {
            pending.remove(connection);
            result.completeExceptionally(e);
        }
        return result;
    }

    /** Discards a token that a member has rejected, unless it was replaced already. */
    void discard(@Nullable String rejected) {
        token.updateAndGet(current -> Objects.equals(current, rejected) ? null : current);
    }

    private void authenticate(Channel connection, CompletableFuture<Optional<String>> result) {
        var request =
                AuthenticateRequest.newBuilder()
                        .setName(credentials.user())
                        .setPassword(credentials.password())
                        .build();
        // gRPC 1.66 lacks the overload for a Duration.
        long timeoutNanos = client.config().connectTimeout().toNanos();
        var options = client.streamOptions().withDeadlineAfter(timeoutNanos, TimeUnit.NANOSECONDS);
        var headers = new Metadata();
        if (client.follows(LEAVES_BAD_MEMBERS)) RpcClient.requireLeader(headers);
        RetryingUnaryCall.startAttempt(
                connection.newCall(AuthGrpc.getAuthenticateMethod(), options),
                headers,
                request,
                (response, status, trailers) -> {
                    Optional<String> issued = response.map(AuthenticateResponse::getToken);
                    issued.ifPresent(token::set);
                    pending.remove(connection);
                    if (issued.isPresent()
                            || Statuses.text(status).contains("authentication is not enabled")) {
                        result.complete(issued);
                    } else {
                        Status failure = toFailure(status);
                        client.onFailure(connection, headers, failure);
                        result.completeExceptionally(failure.asRuntimeException(trailers));
                    }
                });
    }

    private Status toFailure(Status status) {
        boolean triesAnotherMember =
                client.follows(LEAVES_BAD_MEMBERS)
                        && status.getCode() == Status.Code.DEADLINE_EXCEEDED;
        Status failure =
                triesAnotherMember
                        ? Status.UNAVAILABLE.withDescription("the member did not answer the login")
                        : status;
        return failure.withCause(new LoginException());
    }
}
