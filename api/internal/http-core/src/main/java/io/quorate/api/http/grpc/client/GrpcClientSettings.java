package io.quorate.api.http.grpc.client;

import io.quorate.api.http.http2.frame.Http2Frames;

import java.time.Duration;
import java.util.Objects;

/**
 * Limits and timings of a {@link GrpcClientConnection}.
 *
 * @param maxMessageBytes largest response message, also after decompression; 1 to 2^31-1
 * @param maxSendBytes largest request message; 1 to 2^31-1
 * @param maxHeaderListBytes largest response header list in HTTP/2's count
 * @param streamWindowBytes how far the server may run ahead of a call that does not read, 64 KiB to
 *     2^31-1
 * @param connectionWindowBytes how much may be on the wire over all calls, 64 KiB to 2^31-1; given
 *     back as it arrives, so that a call that does not read never holds up the others
 * @param streamQueueBytes request bytes waiting for the server's window in one call; {@code
 *     sendMessage} blocks above it
 * @param keepAliveInterval quiet time after which a PING is sent; zero for never
 * @param keepAliveTimeout how long to wait for any byte after that PING before every call fails
 *     with UNAVAILABLE
 * @param keepAliveWithoutCalls whether to send it also while no call is open
 * @param userAgent what the server sees as {@code user-agent}
 */
public record GrpcClientSettings(
        int maxMessageBytes,
        int maxSendBytes,
        int maxHeaderListBytes,
        int streamWindowBytes,
        int connectionWindowBytes,
        int streamQueueBytes,
        Duration keepAliveInterval,
        Duration keepAliveTimeout,
        boolean keepAliveWithoutCalls,
        String userAgent) {
    private static final int MIB = 1 << 20;

    /** clientv3's limits: 2 MiB to send, no limit to receive, no PINGs. */
    public static final GrpcClientSettings DEFAULTS =
            new GrpcClientSettings(
                    Integer.MAX_VALUE,
                    2 * MIB,
                    64 << 10,
                    MIB,
                    16 * MIB,
                    MIB / 4,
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
        requireAtLeast("maxHeaderListBytes", maxHeaderListBytes, 1024);
        requireAtLeast("streamWindowBytes", streamWindowBytes, Http2Frames.DEFAULT_WINDOW_BYTES);
        requireAtLeast(
                "connectionWindowBytes", connectionWindowBytes, Http2Frames.DEFAULT_WINDOW_BYTES);
        requireAtLeast("streamQueueBytes", streamQueueBytes, 1);
    }

    private static void requireAtLeast(String name, int value, int min) {
        if (value < min) {
            throw new IllegalArgumentException(name + " is " + value + ", at least " + min);
        }
    }

    public GrpcClientSettings withMaxMessageBytes(int receive, int send) {
        return new GrpcClientSettings(
                receive,
                send,
                maxHeaderListBytes,
                streamWindowBytes,
                connectionWindowBytes,
                streamQueueBytes,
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
                maxHeaderListBytes,
                streamWindowBytes,
                connectionWindowBytes,
                streamQueueBytes,
                interval,
                timeout,
                withoutCalls,
                userAgent);
    }

    public GrpcClientSettings withWindows(int stream, int connection) {
        return new GrpcClientSettings(
                maxMessageBytes,
                maxSendBytes,
                maxHeaderListBytes,
                stream,
                connection,
                streamQueueBytes,
                keepAliveInterval,
                keepAliveTimeout,
                keepAliveWithoutCalls,
                userAgent);
    }
}
