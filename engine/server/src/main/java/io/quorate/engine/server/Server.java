package io.quorate.engine.server;

import io.quorate.api.http.grpc.server.InProcessChannel;

import java.util.concurrent.CompletableFuture;

/** A process's member, as its launcher sees it. Thread-safe. */
public sealed interface Server extends AutoCloseable permits EtcdServer, ManagedServer {
    /**
     * Returns a future that completes when client requests are first served, or exceptionally if
     * the server stops before.
     */
    CompletableFuture<Void> ready();

    /**
     * Returns a future that completes when the server has stopped: normally after {@link #close},
     * otherwise exceptionally with the cause.
     */
    CompletableFuture<Void> terminated();

    /**
     * Returns the channel for clients in this process. Their calls wait until a member is ready,
     * and fail once this server is closing or has failed.
     */
    InProcessChannel channel();

    /** Shuts down gracefully. Idempotent; {@link #terminated} reports the end. */
    @Override
    void close();
}
