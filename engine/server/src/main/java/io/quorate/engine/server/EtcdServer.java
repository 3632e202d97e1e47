package io.quorate.engine.server;

import static java.lang.System.Logger.Level.INFO;

import io.quorate.api.common.LogFields;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.http.server.ConfigException;
import io.quorate.api.http.server.HttpListener;
import io.quorate.engine.auth.AuthenticationPlugins;
import io.quorate.engine.backup.capture.ContinuousBackup;
import io.quorate.engine.node.Node;
import io.quorate.engine.node.admission.AdmissionChain;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.inject.ServerComponent;
import io.quorate.engine.server.lifecycle.ServerLifecycle;
import io.quorate.engine.server.network.ClientListeners;
import io.quorate.engine.server.network.ClientSockets;
import io.quorate.engine.server.network.PeerHttpServer;
import io.quorate.engine.server.network.PeerNetwork;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.engine.server.process.MemoryLock;
import io.quorate.engine.server.process.ResourceLimits;
import io.quorate.engine.server.storage.DataDirectory;
import io.quorate.engine.server.storage.DecoratorCheck;
import io.quorate.engine.server.storage.MemberDescriptor;
import io.quorate.engine.server.storage.MemberLayout;
import io.quorate.engine.server.storage.MemberLock;
import io.quorate.engine.server.storage.StartupDefragmenter;
import io.quorate.engine.server.storage.Stores;
import io.quorate.engine.service.http.HttpRoutes;
import io.quorate.engine.service.policy.AuditTrail;
import io.quorate.engine.service.policy.RequestPolicies;
import io.quorate.engine.service.tracing.Tracer;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.transport.TransportException;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * An embeddable cluster member: starts storage, the Raft node, the services and the listeners, and
 * shuts them down in order. A Dagger component constructs them. {@code bin/etcd} adds only a
 * command line.
 *
 * <p>Start-up validates the data directory, probes the listen addresses, opens storage, binds the
 * client sockets, and starts the node and the listeners. Once the member has published its
 * attributes to the cluster, it serves clients and {@link #ready} completes. Shutdown runs in
 * reverse order. Thread-safe.
 */
public final class EtcdServer implements AutoCloseable {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.server");

    private final ServerConfig config;
    private final ServerLifecycle lifecycle;
    private final PeerHttpServer peerHttp;
    private final PeerNetwork peerNetwork;
    private final Stores stores;
    private final ClientSockets clientSockets;
    private final Node node;
    private final ClientListeners clientListeners;
    private final Optional<AuthenticationPlugins> authenticationPlugins;
    private final Optional<AdmissionChain> admission;
    private final Optional<ContinuousBackup> backup;
    private final Optional<Tracer> tracer;

    /** Opens storage and starts the node. The order of the calls is the start-up order. */
    private EtcdServer(ServerConfig config, ServerComponent component) {
        this.config = config;
        this.lifecycle = component.lifecycle();
        this.authenticationPlugins = component.authenticationPlugins();
        this.admission = component.admission();
        this.backup = component.backup();
        this.tracer = component.tracer();
        this.peerHttp = component.peerHttp();
        this.peerNetwork = component.peerNetwork();
        this.stores = StartException.wrapConfigErrors(component::stores);
        defragmentIfNeeded();
        this.clientSockets = bindClientSockets();
        this.node = startNode(component);
        this.clientListeners = component.clientListeners();
    }

    /** Defragments the state store if that would free at least the configured threshold. */
    private void defragmentIfNeeded() {
        long thresholdMegabytes = config.hostOptions().defragThresholdMegabytes();
        if (thresholdMegabytes == 0) return;
        try {
            StartupDefragmenter.run(stores.state(), thresholdMegabytes);
        } catch (RuntimeException | Error e) {
            stores.log().close();
            stores.state().close();
            stores.close();
            throw e;
        }
    }

    /** Binds the client sockets, and closes the stores if that fails. */
    private ClientSockets bindClientSockets() {
        try {
            return ClientSockets.bind(config);
        } catch (ConfigException e) {
            stores.closeAll();
            throw e;
        }
    }

    /** Starts the Raft node, and closes the client sockets and the stores if that fails. */
    private Node startNode(ServerComponent component) {
        boolean started = false;
        try {
            if (Stores.isDurable(config.storage(), component.plugins())) {
                DataDirectory.guardAgainstEtcd(MemberLayout.of(config));
            }
            Node startedNode = component.node();
            started = true;
            return startedNode;
        } catch (TransportException e) {
            throw new StartException(e.getMessage(), e);
        } catch (IllegalArgumentException e) {
            throw new ConfigException(e.getMessage(), e);
        } finally {
            if (!started) {
                clientSockets.close();
                stores.closeAll();
            }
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
        ServerComponent component = ServerComponent.create(config);
        StartException.runWrappingConfigErrors(
                () -> ResourceLimits.check(config, component.memory()));
        MemberLayout layout = MemberLayout.of(config);
        try (var _ = StartException.wrapConfigErrors(() -> MemberLock.await(layout))) {
            return start(config, component);
        }
    }

    private static EtcdServer start(ServerConfig config, ServerComponent component) {
        // Run every step that can reject the configuration before storage is opened, in this order.
        DataDirectory directory = StartException.wrapConfigErrors(component::dataDirectory);
        component.tls();
        if (config.hostOptions().lockMemory()) MemoryLock.lock();
        checkListenAddresses(config);
        StartException.wrapConfigErrors(() -> checkPlugins(config, component));
        StartException.wrapConfigErrors(component::extensions);
        ConfigLogFields.logStartup(config, directory.isNew(), component.initialMembership());
        ConfigLogFields.logMemoryBudget(config, component.memory());
        component.clusterToJoin();
        RequestPolicies policies = StartException.wrapConfigErrors(component::policies);
        Optional<AuthenticationPlugins> authenticationPlugins = Optional.empty();
        Optional<AdmissionChain> admission = Optional.empty();
        Optional<ContinuousBackup> backup = Optional.empty();
        Optional<Tracer> tracer = Optional.empty();
        EtcdServer server;
        try {
            authenticationPlugins =
                    StartException.wrapConfigErrors(component::authenticationPlugins);
            admission = StartException.wrapConfigErrors(component::admission);
            backup = StartException.wrapConfigErrors(component::backup);
            tracer = StartException.wrapConfigErrors(component::tracer);
            StartException.runWrappingConfigErrors(component.extensionListeners()::openPlugins);
            server = new EtcdServer(config, component);
        } catch (RuntimeException | Error e) {
            authenticationPlugins.ifPresent(AuthenticationPlugins::close);
            component.extensionListeners().close();
            admission.ifPresent(AdmissionChain::close);
            backup.ifPresent(ContinuousBackup::close);
            tracer.ifPresent(Tracer::close);
            policies.audit().ifPresent(AuditTrail::close);
            throw e;
        }
        try {
            // Only plugins that have accepted their settings are remembered.
            if (Stores.isDurable(config.storage(), component.plugins())) {
                MemberDescriptor.of(config).update(MemberLayout.of(config));
            }
            server.servePeers(component.routes());
            server.clientListeners.start(server.clientSockets);
            backup.ifPresent(present -> present.start(server.node, server.stores.log()));
        } catch (RuntimeException | Error e) {
            server.close();
            throw e;
        }
        server.node.ready().whenComplete(server::onNodeReady);
        // Registered last, because the node can learn of its removal before the listeners are
        // bound.
        server.lifecycle.whenRemoved(
                () -> Thread.ofPlatform().name("stop-removed-member").start(server::close));
        return server;
    }

    private static PluginRegistry checkPlugins(ServerConfig config, ServerComponent component) {
        PluginRegistry plugins = component.plugins();
        DecoratorCheck.requireUsable(config, plugins);
        return plugins;
    }

    private static void checkListenAddresses(ServerConfig config) {
        ServerConfig.Addresses addresses = config.addresses();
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
        HttpListener.checkBindable(config.http().extensions().services().listenUrls(), reusePort);
    }

    /**
     * Returns a future that completes when client requests are served, or exceptionally if the
     * member stops first.
     */
    public CompletableFuture<Void> ready() {
        return lifecycle.ready().copy();
    }

    /**
     * Returns a future that completes when the member has stopped: normally after {@link #close},
     * otherwise exceptionally with the cause.
     */
    public CompletableFuture<Void> terminated() {
        return lifecycle.terminated().copy();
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
     * then stops the node and closes storage. Subsequent calls return immediately.
     */
    @Override
    public void close() {
        if (!lifecycle.beginClose()) return;
        LOG.log(INFO, "closing etcd server", ConfigLogFields.identityFields(config));
        try {
            clientListeners.close();
        } finally {
            clientSockets.close();
            backup.ifPresent(ContinuousBackup::close);
            try {
                node.close();
            } finally {
                stores.close();
                peerHttp.close();
                admission.ifPresent(AdmissionChain::close);
                authenticationPlugins.ifPresent(AuthenticationPlugins::close);
                tracer.ifPresent(Tracer::close);
                for (String address : peerNetwork.addresses()) {
                    LOG.log(INFO, "stopped serving peer traffic", LogFields.of("address", address));
                }
                LOG.log(INFO, "closed etcd server", ConfigLogFields.identityFields(config));
                lifecycle.markClosed();
            }
        }
    }

    private void servePeers(HttpRoutes routes) {
        peerHttp.start(routes);
        for (String address : peerNetwork.addresses()) {
            LOG.log(INFO, "serving peer traffic", LogFields.of("address", address));
        }
        Map<String, Object> fields =
                LogFields.of("local-member-id", Long.toHexString(node.memberId()));
        fields.putAll(ConfigLogFields.addressFields(config));
        LOG.log(INFO, "now serving peer/client/metrics", fields);
    }

    /** Called once on a node thread, which must not be blocked. */
    private void onNodeReady(Void unused, @Nullable Throwable failure) {
        if (failure != null) {
            lifecycle.ready().completeExceptionally(failure);
            return;
        }
        Thread.ofPlatform().name("serve-clients").start(this::serveClients);
    }

    private void serveClients() {
        if (lifecycle.isClosing()) return;
        clientListeners.logReady();
        lifecycle.ready().complete(null);
    }
}
