package io.quorate.api.http.grpc.server;

import io.quorate.api.http.http2.frame.Http2Frames;
import io.quorate.api.http.memory.ServerMemory;

import java.time.Duration;
import java.util.Objects;

/**
 * The limits and timeouts that apply to each connection of a {@link GrpcServer}.
 *
 * @param maxMessageBytes the maximum size of a request message, both before and after
 *     decompression; 1 to 2^31-1
 * @param maxConcurrentStreams the maximum number of concurrent calls, 1 to 2^32-1; the value 2^32-1
 *     advertises no limit
 * @param streamWindowBytes the flow-control window of each stream, which bounds the unread data of
 *     a call; 64 KiB to 2^31-1
 * @param inboundBufferBytes the maximum number of request bytes buffered for all calls of a
 *     connection; the call that exceeds it fails with RESOURCE_EXHAUSTED
 * @param streamQueueBytes the number of response bytes queued in one call above which {@code
 *     sendMessage} blocks
 * @param outboundBufferBytes the number of response bytes queued in a connection above which new
 *     calls are deferred until earlier responses have been sent
 * @param keepAliveInterval the idle time after which the server sends a PING; zero disables pings
 * @param keepAliveTimeout how long to wait for any data after that PING before closing the
 *     connection
 * @param permitKeepAliveTime the minimum interval between client PINGs while a call is active; zero
 *     for no limit
 * @param memory limits the memory of all connections together
 */
public record GrpcServerSettings(
        int maxMessageBytes,
        long maxConcurrentStreams,
        int streamWindowBytes,
        long inboundBufferBytes,
        int streamQueueBytes,
        long outboundBufferBytes,
        Duration keepAliveInterval,
        Duration keepAliveTimeout,
        Duration permitKeepAliveTime,
        ServerMemory memory) {

    /** The value of {@link #maxConcurrentStreams} that means no limit. */
    public static final long UNLIMITED_STREAMS = 0xffff_ffffL;

    /**
     * The maximum size of a request header list: names and values, plus 32 bytes per field. Larger
     * requests get status 431.
     */
    public static final int MAX_HEADER_LIST_BYTES = 64 << 10;

    /** Replenished as data arrives, so a call that does not read never blocks other calls. */
    static final int CONNECTION_WINDOW_BYTES = 16 << 20;

    /** The interval to which the two following limits apply. */
    static final Duration FLOOD_INTERVAL = Duration.ofSeconds(10);

    /** The calls that a client may reset before they have a response. Later resets are free. */
    static final int MAX_RESETS = 2_000;

    /**
     * The limit for frames without application data: SETTINGS, PRIORITY, empty DATA, frames on
     * closed streams, and a PING that follows no response frame.
     */
    static final int MAX_CONTROL_FRAMES = 10_000;

    private static final int MIB = 1 << 20;

    /**
     * The defaults, which match etcd's where it has them: messages of at most 2 MiB, no stream
     * limit, a keepalive interval of 2 h, a keepalive timeout of 20 s, and a minimum ping interval
     * of 5 s.
     */
    public static final GrpcServerSettings DEFAULTS =
            new GrpcServerSettings(
                    2 * MIB,
                    UNLIMITED_STREAMS,
                    MIB / 4,
                    64L * MIB,
                    MIB / 4,
                    64L * MIB,
                    Duration.ofHours(2),
                    Duration.ofSeconds(20),
                    Duration.ofSeconds(5),
                    ServerMemory.DEFAULT);

    public GrpcServerSettings {
        Objects.requireNonNull(keepAliveInterval, "keepAliveInterval");
        Objects.requireNonNull(keepAliveTimeout, "keepAliveTimeout");
        Objects.requireNonNull(permitKeepAliveTime, "permitKeepAliveTime");
        requireAtLeast("maxMessageBytes", maxMessageBytes, 1);
        requireAtLeast("maxConcurrentStreams", maxConcurrentStreams, 1);
        requireAtLeast("streamWindowBytes", streamWindowBytes, Http2Frames.DEFAULT_WINDOW_BYTES);
        requireAtLeast("inboundBufferBytes", inboundBufferBytes, maxMessageBytes);
        requireAtLeast("streamQueueBytes", streamQueueBytes, 1);
        requireAtLeast("outboundBufferBytes", outboundBufferBytes, 1);
        if (maxConcurrentStreams > UNLIMITED_STREAMS) {
            throw new IllegalArgumentException("maxConcurrentStreams must be at most 2^32-1");
        }
    }

    private static void requireAtLeast(String name, long value, long min) {
        if (value < min) {
            throw new IllegalArgumentException(
                    name + " must be at least " + min + ", but is " + value);
        }
    }

    public GrpcServerSettings withMaxMessageBytes(int bytes) {
        return new GrpcServerSettings(
                bytes,
                maxConcurrentStreams,
                streamWindowBytes,
                Math.max(inboundBufferBytes, bytes),
                streamQueueBytes,
                outboundBufferBytes,
                keepAliveInterval,
                keepAliveTimeout,
                permitKeepAliveTime,
                memory);
    }

    public GrpcServerSettings withMaxConcurrentStreams(long streams) {
        return new GrpcServerSettings(
                maxMessageBytes,
                streams,
                streamWindowBytes,
                inboundBufferBytes,
                streamQueueBytes,
                outboundBufferBytes,
                keepAliveInterval,
                keepAliveTimeout,
                permitKeepAliveTime,
                memory);
    }

    public GrpcServerSettings withMemory(ServerMemory serverMemory) {
        return new GrpcServerSettings(
                maxMessageBytes,
                maxConcurrentStreams,
                streamWindowBytes,
                inboundBufferBytes,
                streamQueueBytes,
                outboundBufferBytes,
                keepAliveInterval,
                keepAliveTimeout,
                permitKeepAliveTime,
                serverMemory);
    }

    /** Returns a copy with the values of etcd's three {@code --grpc-keepalive-*} flags. */
    public GrpcServerSettings withKeepAlive(
            Duration minClientPingInterval, Duration interval, Duration timeout) {
        return new GrpcServerSettings(
                maxMessageBytes,
                maxConcurrentStreams,
                streamWindowBytes,
                inboundBufferBytes,
                streamQueueBytes,
                outboundBufferBytes,
                interval,
                timeout,
                minClientPingInterval,
                memory);
    }

    public GrpcServerSettings withBuffers(
            int streamWindow, long inboundBuffer, int streamQueue, long outboundBuffer) {
        return new GrpcServerSettings(
                maxMessageBytes,
                maxConcurrentStreams,
                streamWindow,
                inboundBuffer,
                streamQueue,
                outboundBuffer,
                keepAliveInterval,
                keepAliveTimeout,
                permitKeepAliveTime,
                memory);
    }
}
