package io.quorate.engine.server;

import static java.lang.System.Logger.Level.INFO;

import io.quorate.api.listener.ConfigException;
import io.quorate.api.listener.Listener;
import io.quorate.api.text.LogFields;
import io.quorate.api.text.MemberUrl;
import io.quorate.engine.calls.AuditTrail;
import io.quorate.engine.calls.Oversight;
import io.quorate.engine.metrics.MetricRegistry;
import io.quorate.engine.node.ClusterSettings;
import io.quorate.engine.node.Node;
import io.quorate.engine.node.NodeConfig;
import io.quorate.engine.node.NodeListener;
import io.quorate.engine.node.RunningCluster;
import io.quorate.engine.node.StorageMetrics;
import io.quorate.engine.pages.Rest;
import io.quorate.engine.server.PluginRegistry.Found;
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
    private final Secrets secrets;
    private final MetricRegistry metrics;
    private final CompletableFuture<Void> ready = new CompletableFuture<>();
    private final CompletableFuture<Void> terminated = new CompletableFuture<>();
    // The replica runs, and can learn of its removal, before start() has bound the listeners.
    private final CompletableFuture<Void> listening = new CompletableFuture<>();
    private final AtomicBoolean closing = new AtomicBoolean();
    private final Stores stores;
    private final Node node;
    private final Rest rest;
    private final PeerPages pages = new PeerPages();
    private final PeerNetwork network;
    private final ClientListeners clients;

    private EtcdServer(
            ServerConfig config,
            PluginRegistry plugins,
            ChosenFrontEnds frontEnds,
            DataDirectory directory,
            InitialCluster cluster,
            Optional<RunningCluster> running,
            Secrets secrets,
            MetricRegistry metrics,
            Oversight oversight) {
        this.config = config;
        this.metrics = metrics;
        this.secrets = secrets;
        CompletableFuture<Node> started = new CompletableFuture<>();
        StorageMetrics timings = new StorageMetrics(metrics);
        this.network =
                new PeerNetwork(
                        plugins.transport(config.cluster().transport()),
                        config.cluster().settings(),
                        config.addresses().listenPeer(),
                        config.machine().reusePort(),
                        secrets,
                        metrics,
                        pages,
                        directory.incomingSnapshot());
        this.stores =
                StartException.in(() ->
                        Stores.open(
                                config.storage(),
                                directory,
                                plugins,
                                timings::observe,
                                failure -> started.thenAccept(member -> member.fail(failure))));
        defragmentFirst();
        this.node = startNode(plugins, directory, cluster, running);
        started.complete(node);
        this.rest =
                new Rest(
                        node,
                        metrics,
                        config.web().corsOrigins(),
                        config.web().hostWhitelist(),
                        config.web().commandLine());
        this.clients =
                new ClientListeners(
                        config,
                        secrets,
                        node,
                        rest,
                        frontEnds,
                        metrics,
                        oversight,
                        ready,
                        closing::get);
        config.features().forEach(this::show);
    }

    /** Gives free space back before the start, where there is more than the flag allows (FL-98). */
    private void defragmentFirst() {
        long megabytes = config.machine().startDefragMegabytes();
        if (megabytes == 0) return;
        try {
            StartDefrag.run(stores.state(), megabytes);
        } catch (RuntimeException | Error e) {
            stores.log().close();
            stores.state().close();
            stores.close();
            throw e;
        }
    }

    /** Shows a feature gate as a metric (ME-10). */
    private void show(ServerConfig.Feature feature) {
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
            InitialCluster cluster,
            Optional<RunningCluster> running) {
        boolean started = false;
        try {
            boolean again = !directory.fresh() && stores.untouched();
            InitialCluster founders = again ? Discovery.find(config, plugins, true) : cluster;
            NodeConfig settings = nodeConfig(founders);
            var stored = Optional.ofNullable(stores.log().identity());
            Node replica =
                    Node.start(
                            settings,
                            clusterSettings(
                                    again
                                            ? Joining.running(config, founders, secrets, stored)
                                            : running),
                            stores.log(),
                            stores.state(),
                            metrics,
                            new End());
            started = true;
            return replica;
        } catch (TransportException e) {
            throw new StartException(e.getMessage(), e);
        } catch (IllegalArgumentException e) {
            throw new ConfigException(e.getMessage(), e);
        } finally {
            if (!started) stores.abandon();
        }
    }

    /**
     * Begins to load the classes of the web server, in a thread of its own: a process that is about
     * to {@link #start} serves its first call sooner by it. Not needed for anything else.
     */
    public static void preload() {
        Thread.ofPlatform().daemon().name("load-web-server").start(Listener::load);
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
        MachineLimits.check(config);
        ServerConfig.Addresses addresses = config.addresses();
        DataDirectory directory = StartException.in(() -> DataDirectory.inspect(config));
        Secrets secrets = Secrets.of(config);
        if (config.machine().lockMemory()) MemoryLock.lock();
        boolean reusePort = config.machine().reusePort();
        LOG.log(
                INFO,
                "configuring peer listeners",
                LogFields.of("listen-peer-urls", MemberUrl.texts(addresses.listenPeer())));
        Listener.probe(addresses.listenPeer(), reusePort);
        LOG.log(
                INFO,
                "configuring client listeners",
                LogFields.of("listen-client-urls", MemberUrl.texts(addresses.listenClient())));
        Listener.probe(addresses.listenAllClient(), reusePort);
        Listener.probe(addresses.listenMetrics(), reusePort);
        PluginRegistry plugins = StartException.in(() -> plugins(config));
        ChosenFrontEnds frontEnds = new ChosenFrontEnds(config, plugins);
        InitialCluster cluster = Discovery.find(config, plugins, directory.fresh());
        LoggedSettings.log(config, directory.fresh(), cluster);
        Optional<RunningCluster> running =
                directory.fresh()
                        ? Joining.running(config, cluster, secrets, Optional.empty())
                        : Optional.empty();
        MetricRegistry metrics = new MetricRegistry();
        Oversight oversight = CallOversight.open(config, plugins, metrics);
        EtcdServer server;
        try {
            server =
                    new EtcdServer(
                            config, plugins, frontEnds, directory, cluster, running, secrets,
                            metrics, oversight);
        } catch (RuntimeException | Error e) {
            oversight.audit().ifPresent(AuditTrail::close);
            throw e;
        }
        try {
            server.servePeers();
            server.clients.bind();
        } catch (RuntimeException | Error e) {
            server.close();
            throw e;
        }
        server.node.ready().whenComplete(server::joined);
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
        return clients.bound();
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
        LOG.log(INFO, "closing etcd server", LoggedSettings.names(config));
        try {
            clients.close();
        } finally {
            try {
                node.close();
            } finally {
                stores.close();
                pages.close();
                for (String address : network.addresses()) {
                    LOG.log(INFO, "stopped serving peer traffic", LogFields.of("address", address));
                }
                LOG.log(INFO, "closed etcd server", LoggedSettings.names(config));
                ready.cancel(false);
                terminated.complete(null);
            }
        }
    }

    private void servePeers() {
        pages.start(rest);
        for (String address : network.addresses()) {
            LOG.log(INFO, "serving peer traffic", LogFields.of("address", address));
        }
        Map<String, Object> fields =
                LogFields.of("local-member-id", Long.toHexString(node.memberId()));
        fields.putAll(LoggedSettings.addresses(config));
        LOG.log(INFO, "now serving peer/client/metrics", fields);
    }

    /** Called once, by a thread of the replica, which what follows must not hold up. */
    private void joined(Void nothing, Throwable failure) {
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
    private final class End implements NodeListener {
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

    private ClusterSettings clusterSettings(Optional<RunningCluster> running) {
        ServerConfig.Cluster cluster = config.cluster();
        return new ClusterSettings(
                Optional.of(network),
                cluster.strictReconfigCheck(),
                cluster.maxLearners(),
                running,
                cluster.forceNewCluster(),
                cluster.electionTickAdvance());
    }

    private NodeConfig nodeConfig(InitialCluster cluster) {
        ServerConfig.Raft raft = config.raft();
        List<String> advertised = MemberUrl.texts(config.addresses().advertisePeer());
        return new NodeConfig(
                config.name(),
                MemberUrl.texts(config.addresses().advertiseClient()),
                // The others know a founder by what they found, which may be written otherwise.
                config.bootstrap().existing() ? advertised : cluster.ownUrls(),
                cluster.urls(),
                cluster.token(),
                raft.snapshotCount(),
                NodeConfig.DEFAULT_CHECKPOINT_BYTES,
                raft.catchUpEntries(),
                NodeConfig.DEFAULT_LOG_BYTES_MAX,
                raft.heartbeat(),
                raft.electionTicks(),
                config.limits().requestBytesMax(),
                raft.preVote(),
                raft.leaseCheckpoint(),
                config.upkeep(),
                config.auth().tokens());
    }

    private static PluginRegistry plugins(ServerConfig config) {
        PluginRegistry plugins = PluginRegistry.load(config.storage().plugins());
        plugins.require(config.storage().required());
        for (Found plugin : plugins.all()) {
            LOG.log(
                    INFO,
                    "found storage plugin",
                    LogFields.of(
                            "name",
                            plugin.name(),
                            "parts",
                            plugin.halves(),
                            "version",
                            plugin.version(),
                            "location",
                            plugin.location()));
        }
        return plugins;
    }
}
