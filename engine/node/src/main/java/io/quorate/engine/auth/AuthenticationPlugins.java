package io.quorate.engine.auth;

import io.quorate.api.common.LogFields;
import io.quorate.api.common.PluginFailureException;
import io.quorate.api.common.PluginInvoker;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.spi.authentication.Authenticator;
import io.quorate.spi.authentication.Credentials;
import io.quorate.spi.authentication.Decision;
import io.quorate.spi.authentication.Identity;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;

/**
 * Asks the authentication plugins of this member in order, until one does not abstain (ADR 32).
 * Thread-safe. Plugins run on threads of their own, which the logins of local users do not need.
 */
public final class AuthenticationPlugins implements AutoCloseable {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.auth");

    /** The maximum number of concurrent calls to one plugin. */
    static final int MAX_CONCURRENT_CALLS = 32;

    /** The maximum number of requests that run or wait. Each holds the memory of its request. */
    static final int MAX_PENDING_CALLS = 256;

    /**
     * How long a denied bearer token is not verified again. A request resolves its token up to
     * three times (for rate limits, authorization and auditing), and clients retry at once.
     */
    static final long DENIAL_NANOS = 1_000_000_000;

    /** The heap that a verification retains, apart from its token. */
    private static final int VERIFICATION_BYTES = 256;

    private record Plugin(String name, Authenticator authenticator, PluginInvoker invoker) {}

    private final List<Plugin> plugins;
    private final Duration sessionTtl;
    private final InstantSource wallClock;
    private final LongSupplier nanoTime;
    private final AtomicBoolean closed = new AtomicBoolean();
    private final Semaphore pendingCalls = new Semaphore(MAX_PENDING_CALLS);

    /** Accepted bearer tokens. Tokens that anyone can forge never displace them. */
    private final TokenCache<ExternalSession> sessions;

    /** Bearer tokens that are being verified or were denied. */
    private final TokenCache<Verification> verifications;

    private final DenialLog denials;

    /**
     * Creates the chain, which takes ownership of the authenticators.
     *
     * @param authenticators by plugin name, in the order in which they are asked
     * @param timeout the time limit for one call to a plugin
     * @param sessionTtl the maximum time for which a decision to accept a user remains in effect
     * @param maxCacheBytes the heap that cached bearer tokens may retain
     */
    public AuthenticationPlugins(
            SequencedMap<String, Authenticator> authenticators,
            Duration timeout,
            Duration sessionTtl,
            long maxCacheBytes,
            InstantSource wallClock,
            LongSupplier nanoTime) {
        this.plugins =
                authenticators.entrySet().stream()
                        .map(entry -> newPlugin(entry.getKey(), entry.getValue(), timeout))
                        .toList();
        this.sessionTtl = sessionTtl;
        this.wallClock = wallClock;
        this.nanoTime = nanoTime;
        this.denials = new DenialLog(LOG, nanoTime);
        this.sessions = new TokenCache<>(maxCacheBytes / 4 * 3);
        this.verifications = new TokenCache<>(maxCacheBytes / 4);
    }

    private static Plugin newPlugin(String name, Authenticator authenticator, Duration timeout) {
        var invoker = new PluginInvoker("authentication", name, timeout, MAX_CONCURRENT_CALLS);
        return new Plugin(name, authenticator, invoker);
    }

    /**
     * Verifies a password. The result is never cached.
     *
     * @return a future that fails with {@code AUTH_FAILED}, {@code AUTH_PLUGIN_FAILED} or {@code
     *     OVERLOADED}
     */
    CompletableFuture<ExternalSession> verifyPassword(String user, String password) {
        if (!hasValidLength(user) || !hasValidLength(password)) {
            return CompletableFuture.failedFuture(EtcdError.AUTH_FAILED.exception());
        }
        return verify(new Credentials.Password(user, password));
    }

    /**
     * Verifies a bearer token, unless it has a session. Concurrent requests share one verification.
     *
     * @return a future that fails with {@code INVALID_AUTH_TOKEN}, {@code AUTH_PLUGIN_FAILED} or
     *     {@code OVERLOADED}
     */
    CompletableFuture<ExternalSession> verifyToken(String token) {
        if (!hasValidLength(token)) {
            return CompletableFuture.failedFuture(EtcdError.INVALID_AUTH_TOKEN.exception());
        }
        Verification verification;
        synchronized (verifications) {
            ExternalSession session = sessions.get(token);
            if (session != null && !session.isExpired(wallClock)) {
                return CompletableFuture.completedFuture(session);
            }
            Verification previous = verifications.get(token);
            if (previous != null && previous.isCurrent(nanoTime.getAsLong())) {
                return previous.result;
            }
            verification = new Verification();
            verifications.put(token, verification, VERIFICATION_BYTES);
        }
        var _ =
                verify(new Credentials.BearerToken(token))
                        .whenComplete((session, failure) -> {
                            if (failure == null) {
                                sessions.put(token, session, session.memoryBytes());
                                verifications.remove(token);
                                verification.result.complete(session);
                            } else {
                                verification.deniedAtNanos = nanoTime.getAsLong();
                                verification.result.completeExceptionally(failure);
                            }
                        });
        return verification.result;
    }

    private static boolean hasValidLength(String text) {
        return !text.isEmpty() && text.length() <= Credentials.MAX_LENGTH;
    }

    private CompletableFuture<ExternalSession> verify(Credentials credentials) {
        if (!pendingCalls.tryAcquire()) {
            return CompletableFuture.failedFuture(EtcdError.OVERLOADED.exception());
        }
        return ask(0, credentials).whenComplete((session, failure) -> pendingCalls.release());
    }

    /** Asks the plugins from an index onward. */
    private CompletableFuture<ExternalSession> ask(int index, Credentials credentials) {
        if (index == plugins.size()) return deny("", credentials, "all plugins abstained");
        Plugin plugin = plugins.get(index);
        return plugin.invoker
                .invoke("authenticate", () -> plugin.authenticator.authenticate(credentials))
                .exceptionally(failure -> {
                    throw toError(failure).exception();
                })
                .thenCompose(decision ->
                        switch (decision) {
                            case Decision.Accept(Identity identity) ->
                                    accept(plugin.name, credentials, identity);
                            case Decision.Reject(String reason) ->
                                    deny(plugin.name, credentials, reason);
                            case Decision.Abstain _ -> ask(index + 1, credentials);
                        });
    }

    private static EtcdError toError(Throwable failure) {
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
        return cause instanceof PluginFailureException pluginFailure
                        && pluginFailure.reason() == PluginFailureException.Reason.OVERLOADED
                ? EtcdError.OVERLOADED
                : EtcdError.AUTH_PLUGIN_FAILED;
    }

    private CompletableFuture<ExternalSession> accept(
            String plugin, Credentials credentials, Identity identity) {
        Instant limit = wallClock.instant().plus(sessionTtl);
        var session =
                new ExternalSession(
                        plugin + ":" + identity.user(),
                        identity.roles().stream().sorted().toList(),
                        identity.expiry().filter(limit::isAfter).orElse(limit).getEpochSecond());
        return session.isExpired(wallClock)
                ? deny(plugin, credentials, "the credentials have expired")
                : CompletableFuture.completedFuture(session);
    }

    private CompletableFuture<ExternalSession> deny(
            String plugin, Credentials credentials, String reason) {
        String user = credentials instanceof Credentials.Password login ? login.user() : "";
        denials.add(plugin, user, reason);
        EtcdError error =
                credentials instanceof Credentials.Password
                        ? EtcdError.AUTH_FAILED
                        : EtcdError.INVALID_AUTH_TOKEN;
        return CompletableFuture.failedFuture(error.exception());
    }

    /** Closes the plugins. A plugin that fails or hangs while closing is logged and abandoned. */
    @Override
    public void close() {
        if (closed.getAndSet(true)) return;
        for (Plugin plugin : plugins) {
            plugin.invoker
                    .invoke(
                            "close",
                            () -> {
                                plugin.authenticator.close();
                                return true;
                            })
                    .exceptionally(failure -> false)
                    .join();
            plugin.invoker.close();
        }
    }

    /** One verification of a bearer token. */
    private static final class Verification {
        final CompletableFuture<ExternalSession> result = new CompletableFuture<>();

        /** Written before {@link #result} fails. */
        volatile long deniedAtNanos;

        boolean isCurrent(long nowNanos) {
            return !result.isDone()
                    || (result.isCompletedExceptionally()
                            && nowNanos - deniedAtNanos < DENIAL_NANOS);
        }
    }
}
