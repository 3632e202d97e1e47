package io.quorate.engine.server.network;

import static io.quorate.engine.settings.MemberSettings.LISTEN_PEER_URLS;
import static io.quorate.engine.settings.MemberSettings.MAX_REQUEST_BYTES;
import static io.quorate.engine.settings.MemberSettings.SOCKET_REUSE_PORT;
import static io.quorate.engine.settings.PluginSettings.TRANSPORT;
import static io.quorate.engine.settings.PluginSettings.TRANSPORT_SETTING;

import com.google.protobuf.ByteString;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.common.Watchdog;
import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.api.http.client.TlsLayer;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.api.tls.PeerRouting;
import io.quorate.api.tls.TlsContexts;
import io.quorate.engine.node.Node;
import io.quorate.engine.node.config.ServerVersion;
import io.quorate.engine.node.peer.PeerClient;
import io.quorate.engine.node.peer.PeerHandler;
import io.quorate.engine.node.peer.TransportFactory;
import io.quorate.engine.node.snapshot.SnapshotFormat;
import io.quorate.engine.server.compat.EtcdSnapshotFormat;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.plugin.PluginCalls;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.engine.server.storage.DataDirectory;
import io.quorate.engine.service.peer.HttpPeerClient;
import io.quorate.spi.plugin.Settings;
import io.quorate.spi.transport.HttpFallback;
import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.Transport;
import io.quorate.spi.transport.TransportEnv;
import io.quorate.spi.transport.TransportHandler;
import io.quorate.spi.transport.TransportMetrics;
import io.quorate.spi.transport.TransportProvider;
import io.quorate.spi.transport.TransportTls;

import org.jspecify.annotations.Nullable;

import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Connects the node to the configured transport plugin, which owns the peer listeners, and to
 * {@code rafthttp} for the peers that use another transport.
 */
public final class PeerNetwork implements TransportFactory {
    private static final String FALLBACK_TRANSPORT = "rafthttp";

    private final PluginRegistry plugins;
    private final TransportProvider provider;
    private final Optional<TransportProvider> fallbackProvider;
    private final Map<String, String> settings;
    private final List<MemberUrl> listenUrls;
    private final List<MemberUrl> tcpUrls;
    private final List<MemberUrl> unixUrls;
    private final boolean reusePort;
    private final long sendQueueBytes;
    private final int maxInboundConnections;
    private final int maxReceiveBytes;
    private final ServerTls serverTls;
    private final MetricRegistry metrics;
    private final HttpFallback httpFallback;
    private final Path incomingSnapshotFile;
    private final MemoryBudget memory;
    private final System.Logger.Level disconnectLevel;
    // Set once, by the thread that starts the node.
    private List<InetSocketAddress> boundAddresses = List.of();
    private volatile @Nullable Node node;
    private volatile @Nullable Transport transport;

    /**
     * Creates the network without opening the transport.
     *
     * @param automatic whether the membership is automatic
     * @throws ConfigException if the transport is not installed or cannot serve the peer URLs
     */
    public PeerNetwork(
            ServerConfig config,
            MemoryBudget memory,
            PluginRegistry plugins,
            DataDirectory directory,
            ServerTls serverTls,
            MetricRegistry metrics,
            PeerHttpServer httpFallback,
            boolean automatic) {
        // Automatic membership stops members on purpose, and itself warns of one that stays away.
        this.disconnectLevel = automatic ? System.Logger.Level.INFO : System.Logger.Level.WARNING;
        this.plugins = plugins;
        this.provider = plugins.transport(config.get(TRANSPORT));
        this.fallbackProvider =
                provider.supportsEtcdPeers()
                        ? Optional.empty()
                        : plugins.findTransport(FALLBACK_TRANSPORT);
        this.settings = config.get(TRANSPORT_SETTING).of(config.get(TRANSPORT));
        this.listenUrls = config.get(LISTEN_PEER_URLS);
        this.tcpUrls = listenUrls.stream().filter(url -> !url.isUnixSocket()).toList();
        this.unixUrls = listenUrls.stream().filter(MemberUrl::isUnixSocket).toList();
        if (!unixUrls.isEmpty() && !provider.supportsUnixSockets()) {
            throw new ConfigException(
                    "cannot listen on %s: transport \"%s\" does not support Unix domain sockets; use http or https peer URLs, or --transport=tcp"
                            .formatted(unixUrls.getFirst(), provider.name()));
        }
        this.reusePort = config.get(SOCKET_REUSE_PORT);
        // Raft's flow control normally keeps a queue well below this limit.
        this.sendQueueBytes =
                Math.max(
                        memory.raft().capacityBytes() / 2,
                        Math.max(4L << 20, 3L * config.get(MAX_REQUEST_BYTES)));
        // Each connection has a platform thread, whose stack is outside the heap.
        this.maxInboundConnections = Math.clamp(memory.heapBytes() / (3 << 20), 80, 1024);
        // An entry is copied about six times between the socket and the state store. The limit does
        // not depend on --max-request-bytes alone, because a peer's may be larger.
        this.maxReceiveBytes =
                Math.clamp(
                        Math.max(memory.heapBytes() / 16, 2L * config.get(MAX_REQUEST_BYTES)),
                        4 << 20,
                        512 << 20);
        this.serverTls = serverTls;
        this.metrics = metrics;
        this.httpFallback = httpFallback;
        this.memory = memory;
        this.incomingSnapshotFile = directory.incomingSnapshotFile();
    }

    @Override
    public Transport open(long clusterId, Peer self, PeerHandler handler) {
        var peerMetrics = new PeerMetrics(metrics, self.memberId(), disconnectLevel);
        peerMetrics.setFallbackPeers(0);
        var opener = new Opener(clusterId, self, peerMetrics);
        Transport openedTransport =
                fallbackProvider.isEmpty()
                        ? opener.openPreferred(handler, httpFallback)
                        : new FallbackTransport(
                                opener::openPreferred,
                                opener::openFallback,
                                handler,
                                this::admitsUnknownPeer,
                                peerMetrics::setFallbackPeers);
        boundAddresses = openedTransport.addresses();
        transport = openedTransport;
        PeerRouting routing =
                serverTls.peer().map(TlsContexts::routing).orElse(PeerRouting.BY_SCHEME);
        return routing == PeerRouting.BY_SCHEME
                ? openedTransport
                : new RoutedTransport(openedTransport, routing);
    }

    /** Sets the node that has opened the transport. */
    public void nodeStarted(Node startedNode) {
        node = startedNode;
    }

    /**
     * Returns whether to consider a fallback connection from a member that is not a peer. A member
     * learns of new members from its leader, so it needs such a connection only while it has none.
     * A removed member must learn of its removal.
     */
    private boolean admitsUnknownPeer(long memberId) {
        Node startedNode = node;
        return startedNode != null
                && (startedNode.cluster().leader() == 0
                        || startedNode.state().membership().isRemoved(memberId));
    }

    @Override
    public boolean supportsEtcdPeers() {
        return provider.supportsEtcdPeers();
    }

    @Override
    public SnapshotFormat etcdSnapshotFormat() {
        return new EtcdSnapshotFormat(incomingSnapshotFile, memory);
    }

    @Override
    public PeerClient openClient(
            long clusterId, Supplier<ByteString> clusterIdentity, Duration timeout) {
        return new HttpPeerClient(
                clusterId, clusterIdentity, timeout, TlsLayer.forPeers(serverTls.peer()));
    }

    /**
     * Returns {@code host:port} for each TCP listener, with ephemeral ports resolved, followed by
     * the Unix domain socket paths.
     */
    public List<String> addresses() {
        Stream<String> tcpAddresses =
                boundAddresses.stream()
                        .map(address ->
                                MemberUrl.hostPort(
                                        address.getAddress().getHostAddress(), address.getPort()));
        return Stream.concat(tcpAddresses, unixUrls.stream().map(MemberUrl::hostPort)).toList();
    }

    /** Opens the transport plugins for one member. */
    private final class Opener {
        private final long clusterId;
        private final Peer self;
        private final TransportMetrics transportMetrics;
        // Guarded by this.
        private final Map<Class<?>, Object> sharedInstances = new HashMap<>();

        Opener(long clusterId, Peer self, TransportMetrics transportMetrics) {
            this.clusterId = clusterId;
            this.self = self;
            this.transportMetrics = transportMetrics;
        }

        Transport openPreferred(TransportHandler handler, HttpFallback http) {
            return open(provider, new Env(this, provider, true, http), handler);
        }

        Transport openFallback(TransportHandler handler) {
            TransportProvider plugin = fallbackProvider.orElseThrow();
            return open(plugin, new Env(this, plugin, false, httpFallback), handler);
        }

        synchronized <T> T shared(Class<T> type, Supplier<T> factory) {
            return type.cast(sharedInstances.computeIfAbsent(type, absent -> factory.get()));
        }

        private Transport open(TransportProvider plugin, Env env, TransportHandler handler) {
            return PluginCalls.run(
                    "transport",
                    plugin,
                    "serve " + String.join(",", MemberUrl.toStrings(listenUrls)),
                    () -> plugin.open(env, handler));
        }
    }

    private final class Env implements TransportEnv {
        private final Opener opener;
        private final TransportProvider plugin;
        private final boolean isPreferred;
        private final HttpFallback http;

        Env(Opener opener, TransportProvider plugin, boolean isPreferred, HttpFallback http) {
            this.opener = opener;
            this.plugin = plugin;
            this.isPreferred = isPreferred;
            this.http = http;
        }

        @Override
        public long clusterId() {
            return opener.clusterId;
        }

        @Override
        public Peer self() {
            return opener.self;
        }

        @Override
        public String version() {
            return ServerVersion.ETCD;
        }

        @Override
        public Runnable supervise(String name, Runnable task) {
            return Watchdog.current().periodic(name, task);
        }

        @Override
        public long sendQueueBytes() {
            return sendQueueBytes;
        }

        @Override
        public int maxInboundConnections() {
            return maxInboundConnections;
        }

        @Override
        public int maxReceiveBytes() {
            return maxReceiveBytes;
        }

        @Override
        public List<InetSocketAddress> listenAddresses() {
            return isPreferred ? tcpUrls.stream().map(MemberUrl::address).toList() : List.of();
        }

        @Override
        public List<String> unixListenUrls() {
            return isPreferred ? MemberUrl.toStrings(unixUrls) : List.of();
        }

        @Override
        public boolean reusePort() {
            return reusePort;
        }

        @Override
        public <T> T shared(Class<T> type, Supplier<T> factory) {
            return opener.shared(type, factory);
        }

        @Override
        public Settings settings() {
            return plugins.settings("transport", plugin, isPreferred ? settings : Map.of());
        }

        @Override
        public Optional<TransportTls> tls() {
            return serverTls.forTransport();
        }

        @Override
        public boolean secure(int index) {
            return tcpUrls.get(index).isSecure();
        }

        @Override
        public TransportMetrics metrics() {
            return opener.transportMetrics;
        }

        @Override
        public Optional<HttpFallback> httpFallback() {
            return Optional.of(http);
        }
    }
}
