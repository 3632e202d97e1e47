package io.quorate.engine.auth;

import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.Caller;

import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongSupplier;

/** One kind of tokens. Safe for any thread. */
interface TokenProvider {
    /** Tokens of this kind, with none given yet. */
    static TokenProvider of(TokenConfig kind, LongSupplier nanoTime, InstantSource wallClock) {
        return switch (kind) {
            case TokenConfig.Simple(Duration ttl) ->
                    new SimpleTokenProvider(ttl.toNanos(), nanoTime, new SecureRandom());
            case TokenConfig.Jwt jwt -> new JwtTokenProvider(jwt.keys(), jwt.ttl(), wallClock);
            case TokenConfig.None none -> new NoopTokenProvider();
        };
    }

    /** What a proposal to authenticate carries: random letters, or nothing. */
    String prefix();

    /**
     * Registers the token of an applied login, whichever member served it.
     *
     * @param notBefore a time on the monotonic clock at which the login was not yet committed
     */
    void register(String user, String prefix, Result.Authenticated result, long notBefore);

    /**
     * Returns how old the {@code notBefore} of {@link #register} may become, in nanoseconds; empty
     * if it is not used.
     */
    default OptionalLong syncIntervalNanos() {
        return OptionalLong.empty();
    }

    /**
     * The token for the user who asked here.
     *
     * @throws io.quorate.engine.state.model.EtcdException when this member cannot make one
     */
    String issue(String user, String prefix, Result.Authenticated result);

    /**
     * The log index that must have been applied here before the token can be known; empty for what
     * is no token at all.
     */
    OptionalLong requiredIndex(String token);

    /**
     * Whose token it is; empty for an unknown one or one that is over.
     *
     * @param authRevision now
     */
    Optional<Caller> caller(String token, long authRevision);

    /** Forgets the tokens of a user. */
    void invalidate(String user);

    /** Forgets all. */
    void invalidateAll();

    /** Forgets what is over. */
    void purgeExpired();
}
