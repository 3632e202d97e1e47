package io.quorate.engine.auth;

import io.quorate.api.optional.OptionalModules;
import io.quorate.engine.settings.TokenConfig;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.Caller;

import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongSupplier;

/** Issues and verifies one type of token. Implementations must be thread-safe. */
interface TokenProvider {
    /**
     * The identity of a token.
     *
     * @param expiry in seconds since the epoch, or 0 if {@link #forget} invalidates the token
     */
    record TokenId(String value, long expiry) {}

    /**
     * Creates the provider for a configuration, which retains at most {@code maxBytes} of heap.
     *
     * @param restoredAtMillis supplies the time of the cluster's last restore, or 0
     */
    static TokenProvider of(
            TokenConfig config,
            long maxBytes,
            LongSupplier nanoTime,
            InstantSource wallClock,
            LongSupplier restoredAtMillis) {
        return switch (config) {
            case TokenConfig.Simple(Duration ttl) ->
                    new SimpleTokenProvider(
                            ttl.toNanos(), maxBytes, nanoTime, wallClock, new SecureRandom());
            case TokenConfig.Jwt jwt ->
                    new JwtTokenProvider(
                            parseKeys(jwt), jwt.ttl(), maxBytes, wallClock, restoredAtMillis);
            case TokenConfig.None none -> new NoopTokenProvider();
        };
    }

    /**
     * Parses the keys. This is outside {@link JwtKeys}, which cannot be loaded without its library.
     *
     * @throws IllegalArgumentException if the algorithm is unknown or the keys do not suit it
     */
    static JwtKeys parseKeys(TokenConfig.Jwt jwt) {
        JwtAlgorithm algorithm =
                JwtAlgorithm.fromJwsName(jwt.method())
                        .orElseThrow(
                                () -> new IllegalArgumentException(TokenConfig.INVALID_OPTIONS));
        OptionalModules.requireLibrary(
                "com.nimbusds.jose.JWSObject", "engine/jwt", "--auth-token=jwt");
        return JwtKeys.of(algorithm, jwt.privateKey(), jwt.publicKey());
    }

    /** Returns the token prefix for a login proposal: random letters, or an empty string. */
    String newPrefix();

    /**
     * Registers the token of an applied login, whichever member served it.
     *
     * @param notBefore a time on the monotonic clock at which the login was not yet committed
     */
    void register(String user, String prefix, Result.Authenticated result, long notBefore);

    /** Like {@link #register(String, String, Result.Authenticated, long)}, for an external user. */
    default void register(
            ExternalSession session, String prefix, Result.Authenticated result, long notBefore) {}

    /**
     * Returns the maximum age, in nanoseconds, of the {@code notBefore} time that is passed to
     * {@link #register}; empty if this provider does not use that time.
     */
    default OptionalLong syncIntervalNanos() {
        return OptionalLong.empty();
    }

    /**
     * Returns the token for a login that this member served.
     *
     * @throws io.quorate.engine.state.model.EtcdException if this member cannot issue tokens
     */
    String issue(String user, String prefix, Result.Authenticated result);

    /** Like {@link #issue(String, String, Result.Authenticated)}, for an external user. */
    String issue(ExternalSession session, String prefix, Result.Authenticated result);

    /**
     * Returns whether a token has the format that this provider issues, whether or not it is valid.
     * Such a token is never shown to a plugin.
     */
    boolean hasOwnFormat(String token);

    /**
     * Returns the log index that this member must apply before it can verify a token; empty if the
     * token is malformed.
     */
    OptionalLong requiredIndex(String token);

    /**
     * Returns the user of a token; empty if the token is unknown or expired.
     *
     * @param authRevision the current auth revision
     */
    Optional<Caller> resolveCaller(String token, long authRevision);

    /**
     * Returns the end of the session of a token that has been resolved to an external user, in
     * seconds since the epoch; 0 if the token has been invalidated since.
     */
    long sessionExpiry(String token);

    /**
     * Returns what identifies a token that has been resolved in a logout; empty if the token cannot
     * be revoked.
     */
    default Optional<TokenId> idOf(String token) {
        return Optional.empty();
    }

    /** Drops what is kept for the token with an ID. */
    default void forget(String tokenId) {}

    /** Invalidates the tokens of a user. */
    void invalidate(String user);

    /** Invalidates all tokens. */
    void invalidateAll();

    /** Removes expired tokens. */
    void purgeExpired();
}
