package io.quorate.engine.service.discovery;

import java.time.Duration;

/**
 * Limits that bound the storage used by the discovery service.
 *
 * @param ttl the lifetime of a token; at least one second
 * @param tokensPerHour the number of tokens that one client address may create per hour; at least 1
 */
public record TokenLimits(Duration ttl, int tokensPerHour) {
    /** A TTL of one week, as in the public discovery service, and 100 tokens per hour. */
    public static final TokenLimits DEFAULT = new TokenLimits(Duration.ofDays(7), 100);

    public TokenLimits {
        if (ttl.toSeconds() < 1 || tokensPerHour < 1) {
            throw new IllegalArgumentException(
                    "the token TTL must be at least 1 s, and the hourly token limit at least 1");
        }
    }
}
