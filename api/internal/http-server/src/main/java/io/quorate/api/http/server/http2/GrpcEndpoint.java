package io.quorate.api.http.server.http2;

import io.grpc.Deadline;
import io.grpc.ServerServiceDefinition;
import io.helidon.webserver.ListenerConfig;
import io.quorate.api.common.MemberScope;
import io.quorate.api.common.Watchdog;
import io.quorate.api.http.HttpHandler;
import io.quorate.api.http.grpc.server.GrpcServer;
import io.quorate.api.http.grpc.server.GrpcServerSettings;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;

/**
 * Adds HTTP/2 to a Helidon WebServer listener, serving gRPC and optionally plain HTTP. Thread-safe.
 *
 * <p>To shut down cleanly, stop accepting connections, call {@link #stop}, wait for the connections
 * to end or for the grace period to elapse, call {@link #close}, and then close the listener.
 */
public final class GrpcEndpoint implements AutoCloseable {
    private final GrpcServer server;
    private final ScheduledThreadPoolExecutor timer;

    /** Creates an endpoint without a listener, for clients in this process. */
    public GrpcEndpoint(List<ServerServiceDefinition> services, GrpcServerSettings settings) {
        ThreadFactory threadFactory = MemberScope.virtualThread().name("grpc").factory();
        // Not an ExecutorService, because the final callbacks of a stopped server must never be
        // rejected.
        Executor executor = task -> threadFactory.newThread(task).start();
        this.timer =
                new ScheduledThreadPoolExecutor(
                        1,
                        MemberScope.daemonThread("grpc-timer").factory(),
                        new ThreadPoolExecutor.DiscardPolicy());
        timer.setRemoveOnCancelPolicy(true);
        Watchdog.current().watch("grpc-timer", timer);
        this.server =
                new GrpcServer(services, settings, executor, timer, Deadline.getSystemTicker());
    }

    /** Installs HTTP/2 on a gRPC-only listener. */
    public static GrpcEndpoint install(
            ListenerConfig.BuilderBase<?, ?> listener,
            List<ServerServiceDefinition> services,
            GrpcServerSettings settings) {
        return install(listener, services, Optional.empty(), settings);
    }

    /**
     * Installs HTTP/2 on a listener that is being configured, either the default socket or a named
     * one.
     *
     * @param services the services, with their interceptors applied ({@code
     *     ServerInterceptors.intercept})
     * @param httpHandler handles plain HTTP requests ahead of the listener's routing; empty for a
     *     gRPC-only listener
     * @throws IllegalArgumentException if two services define the same method
     */
    public static GrpcEndpoint install(
            ListenerConfig.BuilderBase<?, ?> listener,
            List<ServerServiceDefinition> services,
            Optional<HttpHandler> httpHandler,
            GrpcServerSettings settings) {
        GrpcEndpoint endpoint = new GrpcEndpoint(services, settings);
        listener.addConnectionSelector(new Http2ConnectionSelector(endpoint.server, httpHandler));
        return endpoint;
    }

    /**
     * Starts a graceful shutdown of all HTTP/2 connections. Clients receive GOAWAY, also on
     * connections that complete their handshake later. Active calls may complete within the grace
     * period, and are cancelled afterwards.
     *
     * @return a future that completes when all connections are closed
     */
    public CompletableFuture<Void> stop(Duration gracePeriod) {
        return server.stop(gracePeriod);
    }

    /** Returns the server, which this endpoint stops. */
    public GrpcServer server() {
        return server;
    }

    /** Returns the number of open HTTP/2 connections. */
    public int connectionCount() {
        return server.connectionCount();
    }

    /** Closes the connections that remain after {@link #stop}, and stops the timer. Idempotent. */
    @Override
    public void close() {
        server.stopNow();
        timer.shutdownNow();
    }
}
