package io.quorate.transport.common;

import io.quorate.spi.plugin.Settings;

import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;

/**
 * What may be set about this transport; see the README of the module.
 *
 * @param connectTimeout for a connection and for its handshake, each
 * @param pingInterval between two pings
 * @param idleTimeout silence after which a connection counts as dead
 * @param minBackoff pause after the first failed attempt to connect; doubles with each further one
 * @param maxBackoff longest pause
 * @param queueBytes payload that may wait for one peer
 * @param queueMessages messages that may wait for one peer
 * @param maxIncoming connections that may be open from outside
 */
public record TransportSettings(
        Duration connectTimeout,
        Duration pingInterval,
        Duration idleTimeout,
        Duration minBackoff,
        Duration maxBackoff,
        long queueBytes,
        int queueMessages,
        int maxIncoming) {

    /**
     * Reads them; an {@link IllegalArgumentException} names one that is unknown or out of range.
     */
    public static TransportSettings of(Settings settings) {
        Duration min = Duration.ofMillis(1);
        Duration max = Duration.ofMinutes(10);
        TransportSettings parsed =
                new TransportSettings(
                        settings.getDuration("connect-timeout", Duration.ofSeconds(2), min, max),
                        settings.getDuration("ping-interval", Duration.ofSeconds(1), min, max),
                        settings.getDuration("idle-timeout", Duration.ofSeconds(5), min, max),
                        settings.getDuration("backoff-min", Duration.ofMillis(50), min, max),
                        settings.getDuration("backoff-max", Duration.ofSeconds(1), min, max),
                        settings.getByteSize("queue-bytes", 64 << 20, 1 << 10, 1L << 40),
                        (int) settings.getLong("queue-messages", 4096, 1, 1 << 24),
                        (int) settings.getLong("incoming-max", 1024, 1, 1 << 20));
        settings.rejectUnknown();
        return parsed;
    }

    /**
     * The pause after so many failures in a row, from 1. It is exponential, with a random half, so
     * that members that fell together do not come together.
     */
    public long backoffNanos(int failures) {
        long min = minBackoff().toNanos();
        long max = maxBackoff().toNanos();
        long backoff = Math.min(max, min << Math.min(failures - 1, 20));
        return backoff / 2 + ThreadLocalRandom.current().nextLong(backoff / 2 + 1);
    }
}
