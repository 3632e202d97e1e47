package io.quorate.engine.server;

import static java.lang.System.Logger.Level.INFO;

import io.quorate.api.common.CloseStack;
import io.quorate.api.common.ConfigException;
import io.quorate.api.common.LogFields;
import io.quorate.api.common.MemberScope;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.api.http.grpc.server.InProcessChannel;
import io.quorate.api.http.server.HttpListener;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.node.Node;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.lifecycle.ServerLifecycle;
import io.quorate.engine.server.network.ClientListeners;
import io.quorate.engine.server.process.ResourceLimits;
import io.quorate.engine.server.storage.MemberLayout;
import io.quorate.engine.server.storage.MemberLock;
import io.quorate.engine.service.http.HealthChecks;
import io.quorate.engine.service.http.HealthChecks.Probe;
import io.quorate.engine.state.model.Alarm;
import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * An embeddable cluster member. {@link Startup} opens its storage, Raft node, services and
 * listeners, and {@link #close} shuts them down in reverse order. {@code bin/etcd} adds only a
 * command line. Thread-safe.
 */
public final class EtcdServer implements Server {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.server");

    final MemberScope scope = MemberScope.current();

    private final ServerConfig config;
    private final ServerLifecycle lifecycle;
    private final CloseStack resources;
    private final Node node;
    private final ClientListeners clientListeners;
    private final HealthChecks health;
    private final MetricRegistry metrics;

    /** Takes ownership of a member's running parts. */
    EtcdServer(
            ServerConfig config,
            ServerLifecycle lifecycle,
            CloseStack resources,
            Node node,
            ClientListeners clientListeners,
            HealthChecks health,
            MetricRegistry metrics) {
        this.config = config;
        this.lifecycle = lifecycle;
        this.resources = resources;
        this.node = node;
        this.clientListeners = clientListeners;
        this.health = health;
        this.metrics = metrics;
    }

    /**
     * Starts loading the web server's classes on a background thread. Optional; it shortens the
     * time to the first response in a process that is about to call {@link #start}.
     */
    public static void preload() {
        Thread.ofPlatform().daemon().name("load-web-server").start(HttpListener::preloadClasses);
    }

    /**
     * Starts a member. Returns once its node is running and its listeners are bound. Client
     * requests are served when {@link #ready} completes, which requires a quorum. With {@code
     * --root-password-file}, authentication is enabled by then.
     *
     * @throws ConfigException if the configuration is invalid or does not match the host or the
     *     data directory; nothing has been modified
     * @throws StorageException if storage cannot be opened
     */
    public static EtcdServer start(ServerConfig config) {
        return start(config, _ -> {});
    }

    /**
     * Starts a member like {@link #start(ServerConfig)}.
     *
     * @param beforeServing runs when the node has replayed its log, and delays the first client
     *     request; if it throws, the member fails
     */
    public static EtcdServer start(ServerConfig config, Consumer<Node> beforeServing) {
        return start(config, new ManualStart(config, Optional.empty()), beforeServing);
    }

    static EtcdServer start(ServerConfig config, StartMode mode, Consumer<Node> beforeServing) {
        config.settings().validateAll();
        MemberScope scope = ResourceLimits.scopeOf(config);
        try {
            return scope.start(() -> open(config, mode, beforeServing));
        } catch (ConfigException | StorageException e) {
            if (!Thread.currentThread().isInterrupted()) throw e;
            throw new StartException("the start was interrupted; start the member again", e);
        }
    }

    private static EtcdServer open(
            ServerConfig config, StartMode mode, Consumer<Node> beforeServing) {
        MemoryBudget memory = MemoryBudget.ofMemberHeap(MemberScope.current().heapBytes());
        StartException.runWrappingConfigErrors(
                () -> ResourceLimits.check(config, memory.heapBytes()));
        Optional<RootAccount> root =
                StartException.wrapConfigErrors(() -> RootAccount.read(config));
        MemberLayout layout = MemberLayout.of(config);
        try (var _ = StartException.wrapConfigErrors(() -> MemberLock.await(layout))) {
            EtcdServer server = new Startup(config, memory, mode).run();
            server.node
                    .ready()
                    .whenComplete((_, failure) -> server.onNodeReady(failure, root, beforeServing));
            // Registered last, because the node can learn of its removal before the listeners are
            // bound.
            server.lifecycle.whenRemoved(
                    () -> Thread.ofPlatform().name("stop-removed-member").start(server::close));
            return server;
        }
    }

    @Override
    public CompletableFuture<Void> ready() {
        return lifecycle.ready().copy();
    }

    @Override
    public CompletableFuture<Void> terminated() {
        return lifecycle.terminated().copy();
    }

    @Override
    public Optional<String> probe(Probe probe) {
        return inspect(() -> health.failure(probe)).orElseGet(lifecycle::stopReason);
    }

    @Override
    public List<Alarm> alarms() {
        return inspect(node.maintenance()::alarms).orElse(List.of());
    }

    @Override
    public String metrics() {
        return inspect(metrics::toText).orElse("");
    }

    /**
     * Runs a query for the application, and returns its result unless the member has begun to stop.
     * The query gets a thread of the member, because an interrupt would close the member's files.
     *
     * @throws CancellationException if the calling thread is interrupted; it keeps that status
     */
    private <T> Optional<T> inspect(Supplier<T> query) {
        if (isStopped()) return Optional.empty();
        var task = new FutureTask<>(query::get);
        scope.startThread("inspect-member", task);
        try {
            return Optional.of(task.get());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CancellationException("interrupted while waiting for the member");
        } catch (ExecutionException e) {
            if (isStopped()) return Optional.empty();
            throw new IllegalStateException("cannot inspect the member", e.getCause());
        }
    }

    /** Returns whether the member has become ready, even if it has stopped since. */
    boolean hasServed() {
        return lifecycle.hasServed();
    }

    /** Returns whether the member has begun to stop, or has failed. */
    boolean isStopped() {
        return lifecycle.stopReason().isPresent();
    }

    /** Returns whether the member has been removed from the cluster, after which it closes. */
    boolean isRemoved() {
        return lifecycle.isRemoved();
    }

    @Override
    public InProcessChannel channel() {
        return clientListeners.channel();
    }

    /** Returns the URLs on which clients are served, with ephemeral ports resolved. */
    public List<MemberUrl> clientUrls() {
        return clientListeners.boundUrls();
    }

    /**
     * Returns the Raft node, for applications that embed the server. The server owns it; do not
     * close it.
     */
    public Node node() {
        return node;
    }

    /**
     * Shuts down gracefully: stops accepting requests, gives in-flight ones a grace period, and
     * then stops the node and closes storage. After a fatal error there is no grace period, and the
     * state is not flushed. A concurrent call waits for the first. Preserves the interrupt status.
     */
    @Override
    public void close() {

        try {
            release();
        } finally {
            lifecycle.markClosed();
        }
    }

    private synchronized void release() {
        if (!lifecycle.beginClose()) return;
        try (resources) {
            LOG.log(INFO, "closing etcd server", ConfigLogFields.identityFields(config));
        } finally {
            LOG.log(INFO, "closed etcd server", ConfigLogFields.identityFields(config));
        }
    }

    /** Called once on a node thread, which must not be blocked. */
    private void onNodeReady(
            @Nullable Throwable failure, Optional<RootAccount> root, Consumer<Node> beforeServing) {
        if (failure != null) {
            lifecycle.ready().completeExceptionally(failure);
            return;
        }
        Thread.ofPlatform().name("serve-clients").start(() -> serveClients(root, beforeServing));
    }

    private void serveClients(Optional<RootAccount> root, Consumer<Node> beforeServing) {
        try {
            if (root.isPresent()
                    && !root.get()
                            .enableAuth(node.auth()::state, node.kv()::propose, this::isStopped)) {
                return;
            }
            beforeServing.accept(node);
        } catch (RuntimeException | Error e) {
            node.fail(e);
            return;
        }
        if (lifecycle.isClosing()) return;
        clientListeners.logReady();
        lifecycle.ready().complete(null);
    }
}
