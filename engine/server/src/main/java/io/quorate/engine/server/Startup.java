package io.quorate.engine.server;

import static io.quorate.engine.server.StartException.runWrappingConfigErrors;
import static io.quorate.engine.server.StartException.wrapConfigErrors;
import static io.quorate.engine.settings.BackupSettings.BACKUP_MAX_LOG_SIZE;
import static io.quorate.engine.settings.ClusteringSettings.INITIAL_ADVERTISE_PEER_URLS;
import static io.quorate.engine.settings.FeatureSettings.BOOTSTRAP_DEFRAG_THRESHOLD_MEGABYTES;
import static io.quorate.engine.settings.MemberSettings.FEATURE_GATES;
import static io.quorate.engine.settings.MemberSettings.LISTEN_CLIENT_URLS;
import static io.quorate.engine.settings.MemberSettings.LISTEN_PEER_URLS;
import static io.quorate.engine.settings.MemberSettings.MAX_REQUEST_BYTES;
import static io.quorate.engine.settings.MemberSettings.MEMORY_MLOCK;
import static io.quorate.engine.settings.MemberSettings.SOCKET_REUSE_PORT;
import static io.quorate.engine.settings.ObservabilitySettings.LISTEN_METRICS_URLS;
import static io.quorate.engine.settings.PluginSettings.LISTEN_EXTENSION_URLS;
import static io.quorate.engine.settings.PluginSettings.PLUGINS;
import static io.quorate.engine.settings.SecuritySettings.CLIENT_CERT_AUTH;
import static io.quorate.engine.settings.SecuritySettings.CORS;
import static io.quorate.engine.settings.SecuritySettings.HOST_WHITELIST;

import static java.lang.System.Logger.Level.INFO;

import io.helidon.webserver.http.HttpService;
import io.quorate.api.common.CloseStack;
import io.quorate.api.common.ConfigException;
import io.quorate.api.common.LogFields;
import io.quorate.api.common.MemberScope;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.api.http.server.HttpListener;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.api.tls.x509.CommonName;
import io.quorate.engine.node.Node;
import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.node.membership.ClusterEnvironment;
import io.quorate.engine.node.membership.ExistingCluster;
import io.quorate.engine.node.membership.IdentityStore;
import io.quorate.engine.node.metrics.StorageMetrics;
import io.quorate.engine.node.runtime.Ticker;
import io.quorate.engine.node.witness.CheckedWitnessClient;
import io.quorate.engine.server.bootstrap.InitialMembership;
import io.quorate.engine.server.bootstrap.LostVolumeCheck;
import io.quorate.engine.server.bootstrap.SeparateClusterCheck;
import io.quorate.engine.server.bootstrap.SingleMemberPeerCheck;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.lifecycle.ServerLifecycle;
import io.quorate.engine.server.lifecycle.WatchdogTimer;
import io.quorate.engine.server.network.ClientCertificateMetrics;
import io.quorate.engine.server.network.ClientListeners;
import io.quorate.engine.server.network.ClientServices;
import io.quorate.engine.server.network.ClientSockets;
import io.quorate.engine.server.network.ExtensionListeners;
import io.quorate.engine.server.network.HttpExtensions;
import io.quorate.engine.server.network.PeerHttpServer;
import io.quorate.engine.server.network.PeerNetwork;
import io.quorate.engine.server.network.RequestPoliciesFactory;
import io.quorate.engine.server.network.ServerTls;
import io.quorate.engine.server.network.TracerFactory;
import io.quorate.engine.server.offline.BackendChange;
import io.quorate.engine.server.plugin.AdmissionChainFactory;
import io.quorate.engine.server.plugin.AuthenticationPluginsFactory;
import io.quorate.engine.server.plugin.ContinuousBackupFactory;
import io.quorate.engine.server.plugin.CryptoPlugins;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.engine.server.plugin.PluginRegistry.StoragePlugin;
import io.quorate.engine.server.plugin.WitnessPlugins;
import io.quorate.engine.server.process.MemoryLock;
import io.quorate.engine.server.process.ResourceLimits;
import io.quorate.engine.server.storage.DataDirectory;
import io.quorate.engine.server.storage.DiskMetrics;
import io.quorate.engine.server.storage.IdentityFile;
import io.quorate.engine.server.storage.IndexCheckpoints;
import io.quorate.engine.server.storage.MemberDescriptor;
import io.quorate.engine.server.storage.MemberLayout;
import io.quorate.engine.server.storage.StartupDefragmenter;
import io.quorate.engine.server.storage.StoragePluginCheck;
import io.quorate.engine.server.storage.Stores;
import io.quorate.engine.server.storage.UndecoratedFiles;
import io.quorate.engine.server.support.ConfigurationReport;
import io.quorate.engine.server.takeover.Takeover;
import io.quorate.engine.service.http.HealthChecks;
import io.quorate.engine.service.http.HttpRoutes;
import io.quorate.engine.service.pipeline.Pipeline;
import io.quorate.engine.service.policy.RequestPolicies;
import io.quorate.engine.service.support.SupportCollector;
import io.quorate.engine.service.support.SupportEndpoints;
import io.quorate.engine.settings.FeatureGate;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.spi.storage.StorageProvider.Capabilities;
import io.quorate.spi.storage.StorageProvider.Part;
import io.quorate.spi.transport.TransportException;
import io.quorate.spi.witness.WitnessStore;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The steps that start a member (ADR 29). Their order decides which error a bad configuration
 * reports, and ensures that the data directory is modified only after all checks have passed.
 *
 * <p>The constructor inspects the host and opens nothing. {@link #run} adds each resource that it
 * opens to one stack, which is closed if a later step fails, and otherwise at shutdown. Used once,
 * by one thread.
 */
final class Startup {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.server");

    /**
     * A checkpoint is deferred until its entries have this size, because a small flush costs as
     * much.
     */
    private static final long CHECKPOINT_BYTES = 32L << 20;

    private final ServerLifecycle lifecycle = new ServerLifecycle();
    private final CloseStack resources = new CloseStack();
    private final MetricRegistry metrics = new MetricRegistry();
    private final ServerConfig config;
    private final MemoryBudget memory;
    private final StartMode mode;
    private final DataDirectory directory;
    private final Optional<ClusterAuthority> authority;
    private final ServerTls tls;
    private final PluginRegistry plugins;
    private final HttpExtensions extensions;

    /** The membership with which the node starts, and the running cluster that it joins, if any. */
    private record Cluster(InitialMembership membership, Optional<ExistingCluster> existing) {}

    /** Checks the data directory, the certificates, the listen addresses and the plugins. */
    Startup(ServerConfig config, MemoryBudget memory, StartMode mode) {
        this.mode = mode;
        this.config = config;
        this.memory = memory;
        this.directory = wrapConfigErrors(() -> DataDirectory.inspect(config));
        this.authority = wrapConfigErrors(() -> ClusterAuthority.open(config));
        this.tls = wrapConfigErrors(() -> ServerTls.of(config));
        StartException.runWrappingConfigErrors(() -> TlsSettingsCheck.run(config));
        if (config.get(MEMORY_MLOCK)) MemoryLock.lock();
        checkListenAddresses();
        this.plugins = wrapConfigErrors(this::loadPlugins);
        this.extensions = wrapConfigErrors(() -> new HttpExtensions(config, plugins));
    }

    /** Starts the member. Nothing is left open after a failure. */
    EtcdServer run() {
        resources.add(MemberScope.current()).onFatalError(lifecycle::reportFailure);
        try {
            return runSteps();
        } catch (RuntimeException | Error e) {
            lifecycle.markClosed();
            resources.closeAfter(e);
            throw e;
        }
    }

    private EtcdServer runSteps() {
        // 1. Find the cluster.
        InitialMembership membership = mode.discover(plugins, directory.isNew());
        ConfigLogFields.logStartup(config, directory.isNew(), membership);
        ConfigLogFields.logMemoryBudget(config, memory);
        Cluster cluster =
                directory.isNew()
                        ? probeCluster(membership, Optional.empty())
                        : new Cluster(membership, Optional.empty());

        // 2. Open the plugins, which may still reject their settings.
        registerFeatureGauges();
        CryptoPlugins.report(config, tls.client().or(tls::peer).isPresent(), metrics);
        tls.client()
                .ifPresent(client ->
                        client.observeClients(new ClientCertificateMetrics(metrics)::observe));
        authority.ifPresent(present ->
                resources.add(
                        Ticker.system().start(ClusterAuthority.CHECK_INTERVAL, present::renew)));
        mode.register(metrics);
        metrics.include(plugins.metrics());
        long auxiliaryBytes = memory.auxiliaryBytes();
        RequestPolicies policies =
                wrapConfigErrors(() ->
                        RequestPoliciesFactory.open(config, plugins, auxiliaryBytes, metrics));
        policies.audit().ifPresent(resources::add);
        var authentication =
                open(() -> AuthenticationPluginsFactory.open(config, plugins, auxiliaryBytes));
        var admission = open(() -> AdmissionChainFactory.open(config, plugins, metrics));
        List<Path> dataDirs = MemberLayout.of(config).dataDirectories();
        var backup =
                open(() ->
                        ContinuousBackupFactory.open(
                                config, dataDirs, plugins, auxiliaryBytes, metrics));
        if (directory.isNew() && cluster.existing.isEmpty() && !mode.isAutomatic() && isDurable()) {
            backup.ifPresent(present ->
                    runWrappingConfigErrors(() -> LostVolumeCheck.run(present, membership, tls)));
        }
        var witness = open(() -> WitnessPlugins.open(config, dataDirs, plugins));
        var tracer =
                open(() ->
                        config.tracing()
                                .flatMap(tracing ->
                                        TracerFactory.open(tracing, auxiliaryBytes, metrics)));
        var extensionListeners = resources.add(new ExtensionListeners(config, plugins));
        runWrappingConfigErrors(extensionListeners::openPlugins);
        var peerHttp = resources.add(new PeerHttpServer(memory));
        var network =
                new PeerNetwork(
                        config,
                        memory,
                        plugins,
                        directory,
                        tls,
                        metrics,
                        peerHttp,
                        mode.isAutomatic());

        resources.defer(() -> logPeerAddresses("stopped serving peer traffic", network));

        // 3. Convert the data directory if needed, and open it.
        runWrappingConfigErrors(this::convertDataDirectory);
        Stores stores = wrapConfigErrors(this::openStores);
        var separateCluster = SeparateClusterCheck.of(config, stores.log(), stores.state());
        runWrappingConfigErrors(
                () -> separateCluster.ifPresent(check -> check.requireOwnPeerUrl(config)));
        var singleMemberPeer = SingleMemberPeerCheck.of(config, stores.log());
        runWrappingConfigErrors(() -> singleMemberPeer.ifPresent(check -> check.run(tls)));
        if (isDurable()) DataDirectory.warnIfForDevelopmentOnly();
        long defragThreshold = config.get(BOOTSTRAP_DEFRAG_THRESHOLD_MEGABYTES);
        if (defragThreshold != 0) StartupDefragmenter.run(stores.state(), defragThreshold);

        // 4. Bind the client sockets, and start the node.
        ClientSockets sockets = resources.add(ClientSockets.bind(config));
        backup.ifPresent(lifecycle::subscribe);
        Node node = resources.add(startNode(cluster, stores, network, witness));
        authentication.ifPresent(node.auth().tokens()::delegateTo);
        admission.ifPresent(node.admission()::enable);
        network.nodeStarted(node);
        lifecycle.nodeStarted(node);
        resources.add(WatchdogTimer.start(node.cluster().requestTimeout()));
        // These were opened before the node, but must not wait for it to stop.
        backup.ifPresent(resources::add);
        resources.add(sockets);
        policies.audit().ifPresent(resources::add);

        // 5. Serve peers and clients.
        var pipeline =
                new Pipeline(
                        node.api(),
                        policies,
                        config.get(CLIENT_CERT_AUTH) ? CommonName::of : _ -> Optional.empty());
        var health = new HealthChecks(node.api(), metrics, tracer, lifecycle::notServingReason);
        var routes =
                new HttpRoutes(
                        node.api(),
                        pipeline,
                        metrics,
                        config.get(CORS),
                        config.get(HOST_WHITELIST),
                        config.launch().commandLine(),
                        config.storage().backendName(),
                        health);
        var support =
                new SupportCollector(
                        node.api(),
                        metrics,
                        extensions::serverInfo,
                        new ConfigurationReport(config, plugins)::addTo);
        var services =
                new ClientServices(
                        config, node.api(), routes, extensions, metrics, pipeline, tracer, support);
        var listeners =
                resources.add(
                        new ClientListeners(
                                config,
                                tls,
                                services,
                                extensionListeners,
                                metrics,
                                lifecycle,
                                memory));
        // Only plugins that have accepted their settings are remembered.
        if (isDurable()) MemberDescriptor.of(config).update(MemberLayout.of(config));
        peerHttp.start(
                routes,
                Stream.of(
                                Optional.<HttpService>of(
                                        new SupportEndpoints(support, node.cluster())),
                                mode.peerEndpoint(),
                                authority.flatMap(present -> present.peerEndpoint(node)))
                        .flatMap(Optional::stream)
                        .toList());
        runWrappingConfigErrors(
                () -> separateCluster.ifPresent(check -> check.requireNoOtherCluster(tls)));
        runWrappingConfigErrors(() -> singleMemberPeer.ifPresent(check -> check.run(tls)));
        logServing(node, network);
        mode.metricsUrlsRelease().ifPresent(Runnable::run);
        listeners.start(sockets);
        backup.ifPresent(present -> present.start(node, stores.log()));
        return new EtcdServer(config, lifecycle, resources, node, listeners, health, metrics);
    }

    private void checkListenAddresses() {
        boolean reusePort = config.get(SOCKET_REUSE_PORT);
        LOG.log(
                INFO,
                "configuring peer listeners",
                LogFields.of(
                        "listen-peer-urls", MemberUrl.toStrings(config.get(LISTEN_PEER_URLS))));
        HttpListener.checkBindable(config.get(LISTEN_PEER_URLS), reusePort);
        LOG.log(
                INFO,
                "configuring client listeners",
                LogFields.of(
                        "listen-client-urls", MemberUrl.toStrings(config.get(LISTEN_CLIENT_URLS))));
        HttpListener.checkBindable(config.allClientListenUrls(), reusePort);
        if (mode.metricsUrlsRelease().isEmpty()) {
            HttpListener.checkBindable(config.get(LISTEN_METRICS_URLS), reusePort);
        }
        HttpListener.checkBindable(config.get(LISTEN_EXTENSION_URLS), reusePort);
    }

    private PluginRegistry loadPlugins() {
        PluginRegistry registry = mode.plugins();
        registry.requireInstalled(config.get(PLUGINS));
        for (StoragePlugin plugin : registry.storagePlugins()) {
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
        StoragePluginCheck.requireUsable(config, registry);
        return registry;
    }

    private Cluster probeCluster(
            InitialMembership membership, Optional<LogIdentity> storedIdentity) {
        return new Cluster(membership, mode.findRunningCluster(membership, tls, storedIdentity));
    }

    private void registerFeatureGauges() {
        for (FeatureGate gate : FeatureGate.values()) {
            metrics.gauge(
                            "etcd_server_feature_enabled",
                            "Whether or not a feature is enabled. 1 is enabled, 0 is not.",
                            "name",
                            gate.toString(),
                            "stage",
                            gate.stage().name())
                    .set(config.get(FEATURE_GATES).contains(gate) ? 1 : 0);
        }
    }

    /** Opens an optional part of the member, and adds it to the stack. */
    private <T extends AutoCloseable> Optional<T> open(Supplier<Optional<T>> opener) {
        return wrapConfigErrors(opener).map(resources::add);
    }

    /** Converts the data of etcd, or of other storage plugins than the configured ones. */
    private void convertDataDirectory() {
        Takeover.runIfNeeded(config, plugins, memory.storageBytes());
        BackendChange.runIfNeeded(config, plugins);
        UndecoratedFiles.delete(config);
    }

    private Stores openStores() {
        Stores stores =
                Stores.open(
                        config.storage(),
                        directory,
                        plugins,
                        memory.storageBytes(),
                        ResourceLimits.nativeStorageBytes(config),
                        new StorageMetrics(metrics)::observe,
                        lifecycle::fail);
        resources.defer(stores::closeAll);
        DiskMetrics.register(metrics, config.storage(), directory, stores.log());
        return stores;
    }

    private boolean isDurable() {
        return Stores.isDurable(config.storage(), plugins);
    }

    private Node startNode(
            Cluster found, Stores stores, PeerNetwork network, Optional<WitnessStore> witness) {
        try {
            if (isDurable()) DataDirectory.guardAgainstEtcd(MemberLayout.of(config));
            // Repeat discovery if an earlier first start was interrupted after writing only the
            // member's identity to the log. That is not known until the stores are open.
            Cluster cluster =
                    !directory.isNew() && stores.isUninitialized()
                            ? probeCluster(
                                    mode.discover(plugins, true),
                                    Optional.ofNullable(stores.log().identity()))
                            : found;
            Path memberDir = MemberLayout.of(config).memberDir();
            var environment =
                    new ClusterEnvironment(
                            Optional.of(network),
                            cluster.existing,
                            isDurable() ? new IdentityFile(memberDir) : IdentityStore.NONE,
                            isDurable() ? IdentityFile.timeline(memberDir) : IdentityStore.NONE,
                            isDurable() ? IdentityFile.forcedStart(memberDir) : IdentityStore.NONE,
                            mode.isAutomatic(),
                            witness.map(store ->
                                    new CheckedWitnessClient(
                                            store, cluster.membership.localPeerUrls().toString())));
            return Node.start(
                    nodeConfig(cluster, stores),
                    environment,
                    stores.log(),
                    stores.state(),
                    metrics,
                    lifecycle);
        } catch (TransportException e) {
            throw new StartException(e.getMessage(), e);
        } catch (IllegalArgumentException e) {
            throw new ConfigException(e.getMessage(), e);
        }
    }

    private NodeConfig nodeConfig(Cluster cluster, Stores stores) {
        InitialMembership membership = cluster.membership;
        List<String> advertisedUrls = MemberUrl.toStrings(config.get(INITIAL_ADVERTISE_PEER_URLS));
        Capabilities log = stores.capabilities(Part.LOG);
        Capabilities state = stores.capabilities(Part.STATE);
        int maxRequestBytes =
                ResourceLimits.storableRequestBytes(config.get(MAX_REQUEST_BYTES), log, state);
        return new NodeConfig(
                config.settings().with(MAX_REQUEST_BYTES, maxRequestBytes),
                // Peers know a member by the URLs with which it was added or discovered, which
                // may be spelled differently from the advertised ones.
                config.joinsExistingCluster()
                        ? cluster.existing
                                .map(existing ->
                                        InitialMembership.registeredUrls(existing, advertisedUrls))
                                .orElse(advertisedUrls)
                        : membership.localPeerUrls(),
                membership.peerUrlsByName(),
                membership.token(),
                new NodeConfig.Storage(
                        CHECKPOINT_BYTES,
                        // The default also applies without a backup. A log that is not durable is
                        // held in memory.
                        log.durable()
                                ? config.get(BACKUP_MAX_LOG_SIZE)
                                : Stores.memoryBudgetBytes(memory.storageBytes(), Part.LOG),
                        state.stateInHeap(),
                        IndexCheckpoints.of(config, plugins),
                        Stores.isDurable(config.storage(), plugins)
                                ? Optional.of(MemberLayout.of(config).runningTimeFile())
                                : Optional.empty()),
                memory);
    }

    private void logServing(Node node, PeerNetwork network) {
        logPeerAddresses("serving peer traffic", network);
        Map<String, Object> fields =
                LogFields.of("local-member-id", Long.toHexString(node.cluster().memberId()));
        fields.putAll(ConfigLogFields.addressFields(config));
        LOG.log(INFO, "now serving peer/client/metrics", fields);
    }

    private static void logPeerAddresses(String message, PeerNetwork network) {
        for (String address : network.addresses()) {
            LOG.log(INFO, message, LogFields.of("address", address));
        }
    }
}
