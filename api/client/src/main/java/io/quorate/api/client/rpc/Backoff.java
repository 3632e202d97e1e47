package io.quorate.api.client.rpc;

import io.quorate.api.client.connection.ClientConfig;

import java.util.concurrent.ThreadLocalRandom;

/**
 * Exponential backoff with jitter. The first delay is zero, because another member is probably
 * healthy. Each later delay is between half and all of a ceiling, which doubles up to a maximum.
 *
 * <p>The sequence starts again once no delay was needed for twice the maximum. A success does not
 * reset it, so a server that accepts each attempt and then ends it is not flooded. Not thread-safe.
 */
public final class Backoff {
    private final long initialNanos;
    private final long maxNanos;
    private long ceilingNanos;
    private long lastDelayEndNanos;

    Backoff(ClientConfig config) {
        this.initialNanos = config.initialBackoff().toNanos();
        this.maxNanos = config.maxBackoff().toNanos();
    }

    /**
     * Returns how long to wait before the next attempt, in nanoseconds.
     *
     * @param nowNanos the current {@link System#nanoTime}
     */
    public long nextDelayNanos(long nowNanos) {
        if (nowNanos - lastDelayEndNanos > 2 * maxNanos) ceilingNanos = 0;
        long delayNanos = ThreadLocalRandom.current().nextLong(ceilingNanos / 2, ceilingNanos + 1);
        ceilingNanos = Math.clamp(2 * ceilingNanos, initialNanos, maxNanos);
        lastDelayEndNanos = nowNanos + delayNanos;
        return delayNanos;
    }
}
