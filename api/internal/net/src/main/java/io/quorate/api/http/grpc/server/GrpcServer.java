package io.quorate.api.http.grpc.server;

import io.grpc.Attributes;
import io.grpc.CompressorRegistry;
import io.grpc.Deadline;
import io.grpc.DecompressorRegistry;
import io.grpc.ServerServiceDefinition;
import io.quorate.api.http.HttpHandler;
import io.quorate.api.http.http2.ByteSink;
import io.quorate.api.http.http2.frame.Http2ErrorCode;
import io.quorate.api.http.memory.StallDetector;

import java.time.Duration;
import java.util.Collection;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The state shared by all connections of a server: services, limits, executor and timer. It has no
 * socket; a listener calls {@link #open} for each accepted connection. Thread-safe.
 */
public final class GrpcServer {
    private final MethodRegistry methods;
    private final GrpcServerSettings settings;
    private final Executor executor;
    private final ScheduledExecutorService timer;
    private final Deadline.Ticker ticker;
    private final Set<GrpcServerConnection> connections = ConcurrentHashMap.newKeySet();
    private final CompletableFuture<Void> allConnectionsClosed = new CompletableFuture<>();
    private final AtomicBoolean stallCheckScheduled = new AtomicBoolean();
    private volatile boolean stopping;

    /** The time of the ticker until which new connections wait. */
    private volatile long holdUntil;

    /**
     * Creates a server.
     *
     * @param executor runs handlers and socket writes, both of which may block; normally one
     *     virtual thread per task. It must neither run tasks on the calling thread nor block the
     *     caller
     * @param timer runs short deadline, keepalive and shutdown tasks; the caller remains
     *     responsible for shutting it down
     * @param ticker the clock that the timer uses
     * @throws IllegalArgumentException if two services define the same method
     */
    public GrpcServer(
            Collection<ServerServiceDefinition> services,
            GrpcServerSettings settings,
            Executor executor,
            ScheduledExecutorService timer,
            Deadline.Ticker ticker) {
        this.methods = new MethodRegistry(services);
        this.settings = settings;
        this.executor = executor;
        this.timer = timer;
        this.ticker = ticker;
        this.holdUntil = ticker.nanoTime();
    }

    /** Opens a connection that serves only gRPC. */
    public GrpcServerConnection open(ByteSink sink, Attributes attributes) {
        return open(sink, attributes, HttpHandler.NONE);
    }

    /**
     * Opens a connection. The calling thread writes the initial SETTINGS to the sink. It first
     * blocks for up to three seconds after a {@link ClientEvictedException}.
     *
     * @param attributes returned to handlers by {@code ServerCall.getAttributes()}
     * @param httpHandler handles requests other than gRPC; those that it does not accept get status
     *     415
     */
    public GrpcServerConnection open(
            ByteSink sink, Attributes attributes, HttpHandler httpHandler) {
        awaitEndOfHold();
        GrpcServerConnection connection =
                new GrpcServerConnection(this, sink, attributes, httpHandler);
        connections.add(connection);
        if (stopping) {
            connection.stop();
        }
        scheduleStallCheck();
        return connection;
    }

    /** Implements {@link ClientEvictedException}. */
    void evict(GrpcServerConnection connection) {
        holdUntil = ticker.nanoTime() + ClientEvictedException.HOLD_TIME.toNanos();
        connection.stop();
    }

    private void awaitEndOfHold() {
        try {
            TimeUnit.NANOSECONDS.sleep(holdUntil - ticker.nanoTime());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void scheduleStallCheck() {
        if (!stopping && !connections.isEmpty() && stallCheckScheduled.compareAndSet(false, true)) {
            schedule(this::evictStalledStreams, StallDetector.CHECK_INTERVAL.toNanos());
        }
    }

    private void evictStalledStreams() {
        try {
            connections.forEach(GrpcServerConnection::evictStalledStreams);
        } finally {
            stallCheckScheduled.set(false);
            scheduleStallCheck();
        }
    }

    /**
     * Starts a graceful shutdown. All clients receive GOAWAY. Active calls may complete within the
     * grace period; afterwards they are cancelled and their connections are closed.
     *
     * @return a future that completes when all connections are closed
     */
    public CompletableFuture<Void> stop(Duration gracePeriod) {
        stopping = true;
        connections.forEach(GrpcServerConnection::stop);
        if (connections.isEmpty()) {
            allConnectionsClosed.complete(null);
        } else {
            schedule(this::stopNow, gracePeriod.toNanos());
        }
        return allConnectionsClosed;
    }

    /** Closes all connections immediately and cancels their calls. */
    public void stopNow() {
        stopping = true;
        connections.forEach(
                connection -> connection.closeWithGoAway(Http2ErrorCode.NO_ERROR, "stopped"));
    }

    /** Returns the number of open connections. */
    public int connectionCount() {
        return connections.size();
    }

    boolean isStopping() {
        return stopping;
    }

    void onConnectionClosed(GrpcServerConnection connection) {
        connections.remove(connection);
        if (stopping && connections.isEmpty()) {
            allConnectionsClosed.complete(null);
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

    DecompressorRegistry decompressors() {
        return DecompressorRegistry.getDefaultInstance();
    }

    CompressorRegistry compressors() {
        return CompressorRegistry.getDefaultInstance();
    }
}
