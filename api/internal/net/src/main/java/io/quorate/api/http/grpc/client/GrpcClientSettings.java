package io.quorate.api.http.grpc.client;

import io.quorate.api.http.http2.frame.Http2Frames;

import java.time.Duration;
import java.util.Objects;

/**
 * The limits and timeouts of a {@link GrpcClientConnection}.
 *
 * @param maxMessageBytes the maximum size of a response message, both before and after
 *     decompression; 1 to 2^31-1
 * @param maxSendBytes the maximum size of a request message; 1 to 2^31-1
 * @param streamWindowBytes the flow-control window of each stream, which bounds the unread data of
 *     a call; 64 KiB to 2^31-1
 * @param connectionWindowBytes the flow-control window of the connection; 64 KiB to 2^31-1. It is
 *     replenished as data arrives, so a call that does not read never blocks other calls
 * @param keepAliveInterval the idle time after which a PING is sent; zero disables pings
 * @param keepAliveTimeout how long to wait for any data after that PING before failing all calls
 *     with UNAVAILABLE
 * @param keepAliveWithoutCalls whether to send pings while no call is active
 * @param userAgent the value of the {@code user-agent} header
 */
public record GrpcClientSettings(
        int maxMessageBytes,
        int maxSendBytes,
        int streamWindowBytes,
        int connectionWindowBytes,
        Duration keepAliveInterval,
        Duration keepAliveTimeout,
        boolean keepAliveWithoutCalls,
        String userAgent) {
    /** The number of request bytes queued in one call above which {@code sendMessage} blocks. */
    public static final int STREAM_QUEUE_BYTES = 256 << 10;

    /** The maximum size of a response header list, as defined for SETTINGS_MAX_HEADER_LIST_SIZE. */
    static final int MAX_HEADER_LIST_BYTES = 64 << 10;

    private static final int MIB = 1 << 20;

    /** Leaves room for an array's header, without which a full window would take 2 MiB under G1. */
    private static final int STREAM_WINDOW_BYTES = MIB - 1024;

    /**
     * The defaults of etcd's clientv3: requests of at most 2 MiB, responses of any size, and no
     * keepalive pings.
     */
    public static final GrpcClientSettings DEFAULTS =
            new GrpcClientSettings(
                    Integer.MAX_VALUE,
                    2 * MIB,
                    STREAM_WINDOW_BYTES,
                    16 * MIB,
                    Duration.ZERO,
                    Duration.ofSeconds(20),
                    false,
                    "quorate");

    public GrpcClientSettings {
        Objects.requireNonNull(keepAliveInterval, "keepAliveInterval");
        Objects.requireNonNull(keepAliveTimeout, "keepAliveTimeout");
        Objects.requireNonNull(userAgent, "userAgent");
        requireAtLeast("maxMessageBytes", maxMessageBytes, 1);
        requireAtLeast("maxSendBytes", maxSendBytes, 1);
        requireAtLeast("streamWindowBytes", streamWindowBytes, Http2Frames.DEFAULT_WINDOW_BYTES);
        requireAtLeast(
                "connectionWindowBytes", connectionWindowBytes, Http2Frames.DEFAULT_WINDOW_BYTES);
    }

    private static void requireAtLeast(String name, int value, int min) {
        if (value < min) {
            throw new IllegalArgumentException(
                    name + " must be at least " + min + ", but is " + value);
        }
    }

    public GrpcClientSettings withMaxMessageBytes(int maxReceiveBytes, int maxRequestBytes) {
        return new GrpcClientSettings(
                maxReceiveBytes,
                maxRequestBytes,
                streamWindowBytes,
                connectionWindowBytes,
                keepAliveInterval,
                keepAliveTimeout,
                keepAliveWithoutCalls,
                userAgent);
    }

    public GrpcClientSettings withKeepAlive(
            Duration interval, Duration timeout, boolean withoutCalls) {
        return new GrpcClientSettings(
                maxMessageBytes,
                maxSendBytes,
                streamWindowBytes,
                connectionWindowBytes,
                interval,
                timeout,
                withoutCalls,
                userAgent);
    }

    public GrpcClientSettings withWindows(int streamWindow, int connectionWindow) {
        return new GrpcClientSettings(
                maxMessageBytes,
                maxSendBytes,
                streamWindow,
                connectionWindow,
                keepAliveInterval,
                keepAliveTimeout,
                keepAliveWithoutCalls,
                userAgent);
    }
}
