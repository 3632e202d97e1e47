package io.quorate.server.internal;

import io.quorate.engine.node.Node;
import io.quorate.engine.server.ManagedServer;
import io.quorate.engine.server.Server;
import io.quorate.engine.server.config.ServerConfig;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;

/**
 * A started member, which keeps the JVM alive until it has terminated. The dependent stages of its
 * futures never run on a thread that the member needs. Thread-safe.
 */
public final class RunningServer implements AutoCloseable {
    private static final System.Logger LOG = System.getLogger("io.quorate.server");

    private final Server server;
    private final CompletableFuture<Void> released = new CompletableFuture<>();
    private final Milestone ready;
    private final Milestone terminated = new Milestone(released);

    private RunningServer(Server server) {
        this.server = server;
        this.ready = new Milestone(server.ready());
    }

    /**
     * Starts a member. Does not wait until it is ready.
     *
     * @param beforeServing called with each node that becomes ready, before it serves requests
     */
    public static RunningServer start(ServerConfig config, Consumer<Node> beforeServing) {
        return of(ManagedServer.start(config, beforeServing), config, () -> {});
    }

    /**
     * Takes over a server that has started.
     *
     * @param afterStop runs after the member has stopped and before {@link #terminated} completes
     */
    public static RunningServer of(Server server, ServerConfig config, Runnable afterStop) {
        var running = new RunningServer(server);
        Thread.ofPlatform()
                .daemon(false)
                .name("quorate-member")
                .start(() -> running.awaitTermination(config.launch().embedded(), afterStop));
        return running;
    }

    private void awaitTermination(boolean embedded, Runnable afterStop) {
        Throwable failure = server.terminated().handle((_, thrown) -> thrown).join();
        try {
            try {
                // bin/etcd halts instead.
                if (embedded) server.close();
            } finally {
                afterStop.run();
            }
            // The application may never look at the future. bin/etcd logs the error itself.
            if (embedded && failure != null) {
                LOG.log(
                        System.Logger.Level.ERROR,
                        "the member has stopped after a fatal error",
                        failure instanceof CompletionException ? failure.getCause() : failure);
            }
        } catch (RuntimeException | Error e) {
            if (failure == null) failure = e;
        }
        if (failure == null) released.complete(null);
        else released.completeExceptionally(failure);
    }

    /** Returns a read-only future that completes when the member first serves requests. */
    public CompletableFuture<Void> ready() {
        return ready.future();
    }

    /**
     * Returns a read-only future that completes when the member has stopped, or fails with its
     * error.
     */
    public CompletableFuture<Void> terminated() {
        return terminated.future();
    }

    /** Returns the server, for its channel and its status. Use {@link #close} to stop it. */
    public Server server() {
        return server;
    }

    /** Stops the member gracefully, and waits until it has {@link #terminated}. Idempotent. */
    @Override
    public void close() {
        server.close();
        released.exceptionally(_ -> null).join();
    }
}
