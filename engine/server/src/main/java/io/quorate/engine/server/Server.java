package io.quorate.engine.server;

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

    /** Shuts down gracefully. Subsequent calls return immediately. */
    @Override
    void close();
}
