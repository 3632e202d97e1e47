package io.quorate.transport.common;

import io.quorate.api.common.ExponentialBackoff;
import io.quorate.spi.plugin.Settings;
import io.quorate.spi.transport.TransportEnv;

import java.time.Duration;

/**
 * The settings that the socket-based transports share; the module's README lists their keys and
 * defaults.
 *
 * @param connectTimeout the timeout for connecting, and again for the handshake
 * @param pingInterval the interval between pings
 * @param idleTimeout how long a connection may be silent before it is closed
 * @param minBackoff the delay after the first failed connection attempt; doubles with each further
 *     failure
 * @param maxBackoff the maximum reconnect delay
 * @param queueBytes the maximum payload queued for one peer
 * @param queueMessages the maximum number of messages queued for one peer
 * @param maxIncoming the maximum number of inbound connections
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
    // The defaults that a listing shows. A member derives its own from its limits.
    private static final long TYPICAL_QUEUE_BYTES = 64L << 20;
    private static final long TYPICAL_MAX_INCOMING = 1024;

    /**
     * Reads the settings.
     *
     * @param env supplies the defaults that depend on the memory budget
     * @throws IllegalArgumentException if a key is unknown or a value is out of range
     */
    public static TransportSettings of(Settings settings, TransportEnv env) {
        return read(settings, env.sendQueueBytes(), env.maxInboundConnections());
    }

    /**
     * Declares and checks these settings, and rejects all keys that have not been read. A transport
     * calls this last in {@link io.quorate.spi.plugin.Plugin#checkSettings}.
     *
     * @throws IllegalArgumentException if a setting is invalid or unknown
     */
    public static void check(Settings settings) {
        read(settings, TYPICAL_QUEUE_BYTES, TYPICAL_MAX_INCOMING);
    }

    private static TransportSettings read(Settings settings, long queueBytes, long maxIncoming) {
        Duration minDuration = Duration.ofMillis(1);
        Duration maxDuration = Duration.ofMinutes(10);
        TransportSettings transportSettings =
                new TransportSettings(
                        settings.getDuration(
                                "connect-timeout", Duration.ofSeconds(2), minDuration, maxDuration),
                        settings.getDuration(
                                "ping-interval", Duration.ofSeconds(1), minDuration, maxDuration),
                        settings.getDuration(
                                "idle-timeout", Duration.ofSeconds(5), minDuration, maxDuration),
                        settings.getDuration(
                                "backoff-min", Duration.ofMillis(50), minDuration, maxDuration),
                        settings.getDuration(
                                "backoff-max", Duration.ofSeconds(1), minDuration, maxDuration),
                        settings.getByteSize("queue-bytes", queueBytes, 1 << 10, 1L << 40),
                        (int) settings.getLong("queue-messages", 4096, 1, 1 << 24),
                        (int) settings.getLong("incoming-max", maxIncoming, 1, 1 << 20));
        settings.rejectUnknown();
        return transportSettings;
    }

    /** Returns the limit on inbound messages, which the transports of a member share. */
    public ReceiveLimit receiveLimit(TransportEnv env) {
        return env.shared(
                ReceiveLimit.class, () -> new ReceiveLimit(env.maxReceiveBytes(), idleTimeout));
    }

    /**
     * Returns the reconnect delay after consecutive failures, counted from 1. The backoff is
     * exponential with jitter, so that members that failed together do not reconnect in lockstep.
     */
    public long backoffNanos(int failures) {
        return ExponentialBackoff.ofNanos(minBackoff, maxBackoff).jitteredDelay(failures);
    }
}
