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

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A member as a library: storage, replica, services and listeners, put together and taken apart in
 * order. {@code bin/etcd} is this and a command line.
 *
 * <p>Start: addresses are tried, the data directory is looked at, storage is opened, the replica
 * starts, peer and client addresses are bound, and once the member has published itself to its
 * cluster clients are served and {@link #ready} completes. Stop is the way back. Any thread.
 */
public final class EtcdServer implements AutoCloseable {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.server");

    private final ServerConfig config;
    private final ServerTls tls;
    private final MetricRegistry metrics;
    private final CompletableFuture<Void> ready = new CompletableFuture<>();
    private final CompletableFuture<Void> terminated = new CompletableFuture<>();
    // The replica runs, and can learn of its removal, before start() has bound the listeners.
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

    /** Gives free space back before the start, where there is more than the flag allows (FL-98). */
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

    /** Shows a feature gate as a metric (ME-10). */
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
     * A first start may have been cut off after it had named the member in the log, and before
     * anything else was written. Then this start is the first one again, by the configuration.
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
     * Begins to load the classes of the web server, in a thread of its own: a process that is about
     * to {@link #start} serves its first call sooner by it. Not needed for anything else.
     */
    public static void preload() {
        Thread.ofPlatform().daemon().name("load-web-server").start(HttpListener::preloadClasses);
    }

    /**
     * Starts a member. Returns when its replica runs and its addresses are bound; the calls of
     * clients are served when {@link #ready} completes, which takes a majority of the cluster.
     *
     * @throws ConfigException for a configuration that does not fit this machine, the data
     *     directory or itself; nothing was changed
     * @throws StorageException for storage that cannot be opened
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

    /** Completes when clients are served; exceptionally when the member ends before. */
    public CompletableFuture<Void> ready() {
        return ready.copy();
    }

    /** Completes when the member has ended: normally after {@link #close}, else with the cause. */
    public CompletableFuture<Void> terminated() {
        return terminated.copy();
    }

    /** Where clients are served; ports that the system chose are filled in. */
    public List<MemberUrl> clientUrls() {
        return clients.boundUrls();
    }

    /** The replica, for programs that embed a server. It belongs to the server. */
    public Node node() {
        return node;
    }

    /**
     * Stops in order: no new calls, those in flight may end within a grace, then the replica and
     * its storage. A second call returns at once.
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

    /** Called once, by a thread of the replica, which what follows must not hold up. */
    private void onNodeReady(Void unused, Throwable failure) {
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

    /** How the end of the replica reaches the program that runs this server. */
    private final class Lifecycle implements NodeListener {
        @Override
        public void failed(Throwable cause) {
            EtcdServer.this.failed(cause);
        }

        /** Nothing is wrong with the process of a removed member, so it ends in order (EX-03). */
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
                // The others know a founder by what they found, which may be written otherwise.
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
