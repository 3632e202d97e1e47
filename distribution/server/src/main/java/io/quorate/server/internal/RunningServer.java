package io.quorate.server.internal;

import io.quorate.api.http.grpc.server.InProcessChannel;
import io.quorate.engine.node.Node;
import io.quorate.engine.server.ManagedServer;
import io.quorate.engine.server.Server;
import io.quorate.engine.server.config.ServerConfig;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Consumer;

/**
 * A started member, which keeps the JVM alive until it has terminated. The dependent stages of its
 * futures never run on a thread that the member needs. Thread-safe.
 */
public final class RunningServer implements AutoCloseable {
    private final Server server;
    private final CompletableFuture<Void> ready;
    private final CompletableFuture<Void> terminated = new CompletableFuture<>();

    private volatile boolean stopping;

    private RunningServer(Server server) {
        this.server = server;
        this.ready = server.ready();
    }

    /**
     * Starts a member. Does not wait until it is ready.
     *
     * @param beforeServing called with each node that becomes ready, before it serves requests
     */
    public static RunningServer start(ServerConfig config, Consumer<Node> beforeServing) {
        return start(config, beforeServing, () -> {});
    }

    /**
     * Like {@link #start(ServerConfig, Consumer)}, with an action that runs after the member has
     * stopped and before {@link #terminated} completes.
     */
    public static RunningServer start(
            ServerConfig config, Consumer<Node> beforeServing, Runnable afterStop) {
        var running = new RunningServer(ManagedServer.start(config, beforeServing));
        Thread.ofPlatform()
                .daemon(false)
                .name("quorate-member")
                .start(() -> running.awaitTermination(config.launch().embedded(), afterStop));
        return running;
    }

    private void awaitTermination(boolean embedded, Runnable afterStop) {
        Throwable failure = server.terminated().handle((_, thrown) -> thrown).join();
        stopping = true;
        try {
            try {
                // bin/etcd halts instead.
                if (embedded) server.close();
            } finally {
                afterStop.run();
            }
        } catch (RuntimeException | Error e) {
            if (failure == null) failure = e;
        }
        if (failure == null) terminated.complete(null);
        else terminated.completeExceptionally(failure);
    }

    /** Returns a new future that completes when the member first serves requests. */
    public CompletableFuture<Void> ready() {
        return isolate(ready);
    }

    /** Returns a new future that completes when the member has stopped, or fails with its error. */
    public CompletableFuture<Void> terminated() {
        return isolate(terminated);
    }

    /**
     * Returns a copy whose stages delay neither the completing thread nor those of other copies.
     */
    private static CompletableFuture<Void> isolate(CompletableFuture<Void> future) {
        return future.isDone()
                ? future.copy()
                : future.whenCompleteAsync(
                        (_, _) -> {},
                        Thread.ofPlatform().daemon(false).name("quorate-callback")::start);
    }

    /** Returns whether the member has become ready and is not stopping. Never blocks. */
    public boolean isRunning() {
        return ready.state() == Future.State.SUCCESS && !stopping;
    }

    /** Returns the channel for clients in this process. */
    public InProcessChannel channel() {
        return server.channel();
    }

    /** Stops the member gracefully, and waits until it has {@link #terminated}. Idempotent. */
    @Override
    public void close() {
        stopping = true;
        server.close();
        terminated.exceptionally(_ -> null).join();
    }
}
