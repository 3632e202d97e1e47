package io.quorate.engine.service.discovery;

import java.time.Duration;

/**
 * What keeps a registry from filling up.
 *
 * @param ttl how long a token lives
 * @param tokensPerHour new tokens that one address gets within an hour
 */
public record TokenLimits(Duration ttl, int tokensPerHour) {
    /** A week, as at the public registry, and a hundred. */
    public static final TokenLimits DEFAULT = new TokenLimits(Duration.ofDays(7), 100);

    public TokenLimits {
        if (ttl.toSeconds() < 1 || tokensPerHour < 1) {
            throw new IllegalArgumentException("a token must live, and there must be some");
        }
    }
}
