package io.quorate.engine.server;

import static java.lang.System.Logger.Level.INFO;

import io.quorate.api.common.LogFields;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.http.server.ConfigException;
import io.quorate.api.http.server.HttpListener;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.node.Node;
import io.quorate.engine.node.NodeListener;
import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.node.membership.ClusterSettings;
import io.quorate.engine.node.membership.ExistingCluster;
import io.quorate.engine.node.metrics.StorageMetrics;
import io.quorate.engine.server.bootstrap.ClusterJoiner;
import io.quorate.engine.server.bootstrap.InitialMembership;
import io.quorate.engine.server.bootstrap.MembershipDiscovery;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.network.ClientListeners;
import io.quorate.engine.server.network.HttpExtensions;
import io.quorate.engine.server.network.PeerHttpServer;
import io.quorate.engine.server.network.PeerNetwork;
import io.quorate.engine.server.network.RequestPoliciesFactory;
import io.quorate.engine.server.network.ServerTls;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.engine.server.plugin.PluginRegistry.StoragePlugin;
import io.quorate.engine.server.process.MemoryLock;
import io.quorate.engine.server.process.ResourceLimits;
import io.quorate.engine.server.storage.DataDirectory;
import io.quorate.engine.server.storage.StartupDefragmenter;
import io.quorate.engine.server.storage.Stores;
import io.quorate.engine.service.http.HttpRoutes;
import io.quorate.engine.service.policy.AuditTrail;
import io.quorate.engine.service.policy.RequestPolicies;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.transport.TransportException;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * An embeddable cluster member: assembles storage, the Raft node, the services and the listeners,
 * and shuts them down in order. {@code bin/etcd} adds only a command line.
 *
 * <p>Start-up validates the data directory, probes the listen addresses, opens storage, starts the
 * node and binds the peer and client listeners. Once the member has published its attributes to the
 * cluster, it serves clients and {@link #ready} completes. Shutdown runs in reverse order.
 * Thread-safe.
 */
public final class EtcdServer implements AutoCloseable {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.server");

    private final ServerConfig config;
    private final ServerTls tls;
    private final MetricRegistry metrics;
    private final CompletableFuture<Void> ready = new CompletableFuture<>();
    private final CompletableFuture<Void> terminated = new CompletableFuture<>();
    // The node can learn of its own removal before start() has bound the listeners.
    private final CompletableFuture<Void> listening = new CompletableFuture<>();
    private final AtomicBoolean closing = new AtomicBoolean();
    private final Stores stores;
    private final Node node;
    private final HttpRoutes routes;
    private final PeerHttpServer peerHttp = new PeerHttpServer();
    private final PeerNetwork network;
    private final ClientListeners clients;

    private EtcdServer(
            ServerConfig config,
            PluginRegistry plugins,
            HttpExtensions extensions,
            DataDirectory directory,
            InitialMembership cluster,
            Optional<ExistingCluster> running,
            ServerTls tls,
            MetricRegistry metrics,
            RequestPolicies policies) {
        this.config = config;
        this.metrics = metrics;
        this.tls = tls;
        CompletableFuture<Node> started = new CompletableFuture<>();
        StorageMetrics timings = new StorageMetrics(metrics);
        this.network =
                new PeerNetwork(
                        plugins.transport(config.cluster().transport()),
                        config.cluster().settings(),
                        config.addresses().listenPeer(),
                        config.hostOptions().reusePort(),
                        tls,
                        metrics,
                        peerHttp,
                        directory.incomingSnapshot());
        this.stores =
                StartException.wrapping(() ->
                        Stores.open(
                                config.storage(),
                                directory,
                                plugins,
                                timings::observe,
                                failure ->
                                        started.thenAccept(
                                                runningNode -> runningNode.fail(failure))));
        defragmentIfNeeded();
        this.node = startNode(plugins, directory, cluster, running);
        started.complete(node);
        this.routes =
                new HttpRoutes(
                        node,
                        metrics,
                        config.http().corsOrigins(),
                        config.http().hostWhitelist(),
                        config.http().commandLine());
        this.clients =
                new ClientListeners(
                        config,
                        tls,
                        node,
                        routes,
                        extensions,
                        metrics,
                        policies,
                        ready,
                        closing::get);
        config.features().forEach(this::registerFeatureMetric);
    }

    /** Defragments the state store if that would free more than the configured threshold. */
    private void defragmentIfNeeded() {
        long megabytes = config.hostOptions().defragThresholdMegabytes();
        if (megabytes == 0) return;
        try {
            StartupDefragmenter.run(stores.state(), megabytes);
        } catch (RuntimeException | Error e) {
            stores.log().close();
            stores.state().close();
            stores.close();
            throw e;
        }
    }

    /** Exports a feature gate as a metric. */
    private void registerFeatureMetric(ServerConfig.Feature feature) {
        metrics.gauge(
                        "etcd_server_feature_enabled",
                        "Whether or not a feature is enabled. 1 is enabled, 0 is not.",
                        "name",
                        feature.name(),
                        "stage",
                        feature.stage())
                .set(feature.enabled() ? 1 : 0);
    }

    /**
     * Starts the Raft node. If an earlier first start was interrupted after writing only the
     * member's identity to the log, bootstraps again from the configuration.
     */
    private Node startNode(
            PluginRegistry plugins,
            DataDirectory directory,
            InitialMembership cluster,
            Optional<ExistingCluster> running) {
        boolean started = false;
        try {
            boolean resumeFirstStart = !directory.isNew() && stores.isUninitialized();
            InitialMembership membership =
                    resumeFirstStart ? MembershipDiscovery.find(config, plugins, true) : cluster;
            NodeConfig settings = nodeConfig(membership);
            var stored = Optional.ofNullable(stores.log().identity());
            Node startedNode =
                    Node.start(
                            settings,
                            clusterSettings(
                                    resumeFirstStart
                                            ? ClusterJoiner.findRunningCluster(
                                                    config, membership, tls, stored)
                                            : running),
                            stores.log(),
                            stores.state(),
                            metrics,
                            new Lifecycle());
            started = true;
            return startedNode;
        } catch (TransportException e) {
            throw new StartException(e.getMessage(), e);
        } catch (IllegalArgumentException e) {
            throw new ConfigException(e.getMessage(), e);
        } finally {
            if (!started) stores.closeAll();
        }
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
     * requests are served when {@link #ready} completes, which requires a quorum.
     *
     * @throws ConfigException if the configuration is invalid or does not match the host or the
     *     data directory; nothing has been modified
     * @throws StorageException if storage cannot be opened
     */
    public static EtcdServer start(ServerConfig config) {
        ResourceLimits.check(config);
        ServerConfig.Addresses addresses = config.addresses();
        DataDirectory directory = StartException.wrapping(() -> DataDirectory.inspect(config));
        ServerTls tls = ServerTls.of(config);
        if (config.hostOptions().lockMemory()) MemoryLock.lock();
        boolean reusePort = config.hostOptions().reusePort();
        LOG.log(
                INFO,
                "configuring peer listeners",
                LogFields.of("listen-peer-urls", MemberUrl.toStrings(addresses.listenPeer())));
        HttpListener.checkBindable(addresses.listenPeer(), reusePort);
        LOG.log(
                INFO,
                "configuring client listeners",
                LogFields.of("listen-client-urls", MemberUrl.toStrings(addresses.listenClient())));
        HttpListener.checkBindable(addresses.allClientListenUrls(), reusePort);
        HttpListener.checkBindable(addresses.listenMetrics(), reusePort);
        PluginRegistry plugins = StartException.wrapping(() -> plugins(config));
        HttpExtensions extensions = new HttpExtensions(config, plugins);
        InitialMembership cluster = MembershipDiscovery.find(config, plugins, directory.isNew());
        ConfigLogFields.logStartup(config, directory.isNew(), cluster);
        Optional<ExistingCluster> running =
                directory.isNew()
                        ? ClusterJoiner.findRunningCluster(config, cluster, tls, Optional.empty())
                        : Optional.empty();
        MetricRegistry metrics = new MetricRegistry();
        RequestPolicies policies = RequestPoliciesFactory.open(config, plugins, metrics);
        EtcdServer server;
        try {
            server =
                    new EtcdServer(
                            config,
                            plugins,
                            extensions,
                            directory,
                            cluster,
                            running,
                            tls,
                            metrics,
                            policies);
        } catch (RuntimeException | Error e) {
            policies.audit().ifPresent(AuditTrail::close);
            throw e;
        }
        try {
            server.servePeers();
            server.clients.bind();
        } catch (RuntimeException | Error e) {
            server.close();
            throw e;
        }
        server.node.ready().whenComplete(server::onNodeReady);
        server.listening.complete(null);
        return server;
    }

    /**
     * Returns a future that completes when client requests are served, or exceptionally if the
     * member stops first.
     */
    public CompletableFuture<Void> ready() {
        return ready.copy();
    }

    /**
     * Returns a future that completes when the member has stopped: normally after {@link #close},
     * otherwise exceptionally with the cause.
     */
    public CompletableFuture<Void> terminated() {
        return terminated.copy();
    }

    /** Returns the URLs on which clients are served, with ephemeral ports resolved. */
    public List<MemberUrl> clientUrls() {
        return clients.boundUrls();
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
     * then stops the node and closes storage. Subsequent calls return immediately.
     */
    @Override
    public void close() {
        if (!closing.compareAndSet(false, true)) return;
        LOG.log(INFO, "closing etcd server", ConfigLogFields.identity(config));
        try {
            clients.close();
        } finally {
            try {
                node.close();
            } finally {
                stores.close();
                peerHttp.close();
                for (String address : network.addresses()) {
                    LOG.log(INFO, "stopped serving peer traffic", LogFields.of("address", address));
                }
                LOG.log(INFO, "closed etcd server", ConfigLogFields.identity(config));
                ready.cancel(false);
                terminated.complete(null);
            }
        }
    }

    private void servePeers() {
        peerHttp.start(routes);
        for (String address : network.addresses()) {
            LOG.log(INFO, "serving peer traffic", LogFields.of("address", address));
        }
        Map<String, Object> fields =
                LogFields.of("local-member-id", Long.toHexString(node.memberId()));
        fields.putAll(ConfigLogFields.addresses(config));
        LOG.log(INFO, "now serving peer/client/metrics", fields);
    }

    /** Called once on a node thread, which must not be blocked. */
    private void onNodeReady(Void unused, @Nullable Throwable failure) {
        if (failure != null) {
            ready.completeExceptionally(failure);
            return;
        }
        Thread.ofPlatform().name("serve-clients").start(this::serveClients);
    }

    private void serveClients() {
        if (closing.get()) return;
        clients.logReady();
        ready.complete(null);
    }

    private void failed(Throwable cause) {
        ready.completeExceptionally(cause);
        terminated.completeExceptionally(cause);
    }

    /** Propagates the node's failure or removal to the application that runs this server. */
    private final class Lifecycle implements NodeListener {
        @Override
        public void failed(Throwable cause) {
            EtcdServer.this.failed(cause);
        }

        /** Shuts down gracefully, because removal from the cluster is not a failure. */
        @Override
        public void removed() {
            listening.thenRun(() ->
                    Thread.ofPlatform().name("stop-removed-member").start(EtcdServer.this::close));
        }
    }

    private ClusterSettings clusterSettings(Optional<ExistingCluster> running) {
        ServerConfig.Cluster cluster = config.cluster();
        return new ClusterSettings(
                Optional.of(network),
                cluster.strictReconfigCheck(),
                cluster.maxLearners(),
                running,
                cluster.forceNewCluster(),
                cluster.electionTickAdvance());
    }

    private NodeConfig nodeConfig(InitialMembership cluster) {
        ServerConfig.Raft raft = config.raft();
        List<String> advertised = MemberUrl.toStrings(config.addresses().advertisePeer());
        return new NodeConfig(
                config.name(),
                MemberUrl.toStrings(config.addresses().advertiseClient()),
                // Peers know an initial member by its discovered URLs, which may be spelled
                // differently.
                config.bootstrap().existing() ? advertised : cluster.localPeerUrls(),
                cluster.urls(),
                cluster.token(),
                raft.snapshotCount(),
                NodeConfig.DEFAULT_CHECKPOINT_BYTES,
                raft.catchUpEntries(),
                NodeConfig.DEFAULT_MAX_LOG_BYTES,
                raft.heartbeat(),
                raft.electionTicks(),
                config.limits().maxRequestBytes(),
                raft.preVote(),
                raft.leaseCheckpoint(),
                config.maintenance(),
                config.auth().tokens());
    }

    private static PluginRegistry plugins(ServerConfig config) {
        PluginRegistry plugins = PluginRegistry.load(config.storage().plugins());
        plugins.require(config.storage().required());
        for (StoragePlugin plugin : plugins.storagePlugins()) {
            LOG.log(
                    INFO,
                    "found storage plugin",
                    LogFields.of(
                            "name",
                            plugin.name(),
                            "parts",
                            plugin.partNames(),
                            "version",
                            plugin.version(),
                            "location",
                            plugin.location()));
        }
        return plugins;
    }
}
