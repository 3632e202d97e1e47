package io.quorate.spi.transport;

import io.quorate.spi.plugin.Stable;

/**
 * Receives the metrics of a transport. Implementations must be thread-safe and must not block. A
 * transport must record all of them, except that {@link #receiveFailed} is optional.
 */
@Stable(since = "1.0")
public interface TransportMetrics {
    /** Discards all metrics. */
    TransportMetrics NONE = new TransportMetrics() {};

    /** Records payload bytes sent to a peer. */
    default void sent(long to, long bytes) {}

    /** Records payload bytes received from a peer. */
    default void received(long from, long bytes) {}

    /** Records messages to a peer that were dropped. */
    default void sendFailed(long to, long messages) {}

    /** Records that an inbound connection from a peer failed while receiving. */
    default void receiveFailed(long from) {}

    /** Records the round-trip time of a ping, in nanoseconds. */
    default void roundTrip(long to, long nanos) {}

    /** Records that messages to a peer have become deliverable. */
    default void connected(long to) {}

    /**
     * Records that messages to a peer are no longer deliverable. Must be called once for each call
     * of {@link #connected}.
     */
    default void disconnected(long to) {}
}
