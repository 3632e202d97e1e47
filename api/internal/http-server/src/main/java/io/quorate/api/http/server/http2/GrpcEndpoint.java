package io.quorate.api.http.server.http2;

import io.grpc.Deadline;
import io.grpc.ServerServiceDefinition;
import io.helidon.webserver.ListenerConfig;
import io.quorate.api.http.HttpHandler;
import io.quorate.api.http.grpc.server.GrpcServer;
import io.quorate.api.http.grpc.server.GrpcServerSettings;
import io.quorate.api.http.grpc.server.TrafficListener;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;

/**
 * HTTP/2 on one Helidon WebServer listener: gRPC services, and plain HTTP beside them.
 *
 * <p>Order of a clean end: {@link #stop}, wait for it or for the grace to pass, then {@code
 * WebServer.stop()}, then {@link #close}.
 *
 * <p>Thread-safe.
 */
public final class GrpcEndpoint implements AutoCloseable {
    private final GrpcServer server;
    private final ScheduledThreadPoolExecutor timer;

    private GrpcEndpoint(
            List<ServerServiceDefinition> services,
            GrpcServerSettings settings,
            TrafficListener traffic) {
        ThreadFactory threadFactory = Thread.ofVirtual().name("grpc-", 0).factory();
        // Not an ExecutorService: the last callbacks of a stopped server must never be rejected.
        Executor executor = task -> threadFactory.newThread(task).start();
        this.timer =
                new ScheduledThreadPoolExecutor(
                        1,
                        Thread.ofPlatform().daemon().name("grpc-timer").factory(),
                        new ThreadPoolExecutor.DiscardPolicy());
        timer.setRemoveOnCancelPolicy(true);
        this.server =
                new GrpcServer(
                        services, settings, executor, timer, Deadline.getSystemTicker(), traffic);
    }

    /** As below, for a listener that speaks nothing but gRPC. */
    public static GrpcEndpoint install(
            ListenerConfig.BuilderBase<?, ?> listener,
            List<ServerServiceDefinition> services,
            GrpcServerSettings settings,
            TrafficListener traffic) {
        return install(listener, services, Optional.empty(), settings, traffic);
    }

    /**
     * Adds HTTP/2 to a listener that is being configured, the default socket's or a named one's.
     *
     * @param services with their interceptors already applied ({@code
     *     ServerInterceptors.intercept})
     * @param httpHandler plain HTTP that is served without asking the listener's routing; empty
     *     where nothing but gRPC is spoken
     * @param traffic told of every read and write (ME-27)
     * @throws IllegalArgumentException when two services define a method of the same name
     */
    public static GrpcEndpoint install(
            ListenerConfig.BuilderBase<?, ?> listener,
            List<ServerServiceDefinition> services,
            Optional<HttpHandler> httpHandler,
            GrpcServerSettings settings,
            TrafficListener traffic) {
        GrpcEndpoint endpoint = new GrpcEndpoint(services, settings, traffic);
        listener.addConnectionSelector(new Http2ConnectionSelector(endpoint.server, httpHandler));
        return endpoint;
    }

    /**
     * Stops gRPC gracefully on all connections of the listener: clients are told to go elsewhere,
     * open calls may end by themselves within the grace, then they are cancelled. New connections
     * are turned away.
     *
     * @return completes when no gRPC connection is left
     */
    public CompletableFuture<Void> stop(Duration gracePeriod) {
        return server.stop(gracePeriod);
    }

    /** gRPC connections open now. */
    public int connectionCount() {
        return server.connectionCount();
    }

    /** Cuts what {@link #stop} has left and ends the timer. Harmless when repeated. */
    @Override
    public void close() {
        server.stopNow();
        timer.shutdownNow();
    }
}
