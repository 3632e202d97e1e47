package io.quorate.api.http.grpc.server;

import io.grpc.Attributes;
import io.grpc.CompressorRegistry;
import io.grpc.Deadline;
import io.grpc.DecompressorRegistry;
import io.grpc.ServerServiceDefinition;
import io.quorate.api.http.HttpHandler;
import io.quorate.api.http.http2.ByteSink;
import io.quorate.api.http.http2.frame.Http2ErrorCode;

import java.time.Duration;
import java.util.Collection;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * What the connections of one server share: services, limits, threads, time. Has no socket; a
 * listener {@link #open}s a connection for each client.
 *
 * <p>Thread-safe.
 */
public final class GrpcServer {
    private final MethodRegistry methods;
    private final GrpcServerSettings settings;
    private final Executor executor;
    private final ScheduledExecutorService timer;
    private final Deadline.Ticker ticker;
    private final TrafficListener traffic;
    private final Set<GrpcServerConnection> connections = ConcurrentHashMap.newKeySet();
    private final CompletableFuture<Void> drained = new CompletableFuture<>();
    private volatile boolean stopping;

    /**
     * @param executor runs handlers and socket writes, both of which may block: a virtual thread
     *     for each task. Must not run tasks in the caller's thread, nor wait for room
     * @param timer for deadlines, keepalive and stop; its tasks are short. Stays the caller's
     * @param ticker the clock that goes with the timer
     * @throws IllegalArgumentException when two services have a method of the same name
     */
    public GrpcServer(
            Collection<ServerServiceDefinition> services,
            GrpcServerSettings settings,
            Executor executor,
            ScheduledExecutorService timer,
            Deadline.Ticker ticker,
            TrafficListener traffic) {
        this.methods = new MethodRegistry(services);
        this.settings = settings;
        this.executor = executor;
        this.timer = timer;
        this.ticker = ticker;
        this.traffic = traffic;
    }

    /** As below, for a connection with nothing but gRPC on it. */
    public GrpcServerConnection open(ByteSink sink, Attributes attributes) {
        return open(sink, attributes, HttpHandler.NONE);
    }

    /**
     * Starts a connection. SETTINGS are written to the sink by this thread.
     *
     * @param attributes what handlers see as {@code ServerCall.getAttributes()}
     * @param httpHandler serves what is not gRPC; what it does not serve is answered with 415
     */
    public GrpcServerConnection open(
            ByteSink sink, Attributes attributes, HttpHandler httpHandler) {
        GrpcServerConnection connection =
                new GrpcServerConnection(this, sink, attributes, httpHandler);
        connections.add(connection);
        if (stopping) {
            connection.stop();
        }
        return connection;
    }

    /**
     * Stops gracefully: every client is told to go elsewhere, open calls may end by themselves
     * within the grace, then they are cancelled and their connections closed.
     *
     * @return completes when no connection is left
     */
    public CompletableFuture<Void> stop(Duration gracePeriod) {
        stopping = true;
        connections.forEach(GrpcServerConnection::stop);
        if (connections.isEmpty()) {
            drained.complete(null);
        } else {
            schedule(this::stopNow, gracePeriod.toNanos());
        }
        return drained;
    }

    /** Ends every connection at once; open calls are cancelled. */
    public void stopNow() {
        stopping = true;
        connections.forEach(
                connection -> connection.closeWithGoAway(Http2ErrorCode.NO_ERROR, "stopped"));
    }

    /** Connections open now. */
    public int connectionCount() {
        return connections.size();
    }

    void onConnectionClosed(GrpcServerConnection connection) {
        connections.remove(connection);
        if (stopping && connections.isEmpty()) {
            drained.complete(null);
        }
    }

    Future<?> schedule(Runnable task, long nanos) {
        return timer.schedule(() -> executor.execute(task), nanos, TimeUnit.NANOSECONDS);
    }

    MethodRegistry methods() {
        return methods;
    }

    GrpcServerSettings settings() {
        return settings;
    }

    Executor executor() {
        return executor;
    }

    ScheduledExecutorService timer() {
        return timer;
    }

    Deadline.Ticker ticker() {
        return ticker;
    }

    TrafficListener traffic() {
        return traffic;
    }

    DecompressorRegistry decompressors() {
        return DecompressorRegistry.getDefaultInstance();
    }

    CompressorRegistry compressors() {
        return CompressorRegistry.getDefaultInstance();
    }
}
