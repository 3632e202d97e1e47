package io.quorate.api.client.rpc;

import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.common.ExponentialBackoff;

/**
 * Exponential backoff with jitter. The first delay is zero, because another member is probably
 * healthy. Each later delay is between half and all of a ceiling, which doubles up to a maximum.
 *
 * <p>The sequence starts again once no delay was needed for twice the maximum. A success does not
 * reset it, so a server that accepts each attempt and then ends it is not flooded. Not thread-safe.
 */
public final class Backoff {
    private final ExponentialBackoff nanos;
    private long delays;
    private long lastDelayEndNanos;

    Backoff(ClientConfig config) {
        this.nanos = ExponentialBackoff.ofNanos(config.initialBackoff(), config.maxBackoff());
    }

    /**
     * Returns how long to wait before the next attempt, in nanoseconds.
     *
     * @param nowNanos the current {@link System#nanoTime}
     */
    public long nextDelayNanos(long nowNanos) {
        if (nowNanos - lastDelayEndNanos > 2 * nanos.max()) delays = 0;
        long delayNanos = nanos.jitteredDelay(delays++);
        lastDelayEndNanos = nowNanos + delayNanos;
        return delayNanos;
    }
}
