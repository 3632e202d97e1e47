package io.quorate.engine.server.network;

import io.quorate.api.common.MemberUrl;
import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.api.http.server.ConfigException;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.api.tls.TlsContexts;
import io.quorate.engine.node.config.ServerVersion;
import io.quorate.engine.node.peer.PeerHandler;
import io.quorate.engine.node.peer.TransportFactory;
import io.quorate.engine.node.snapshot.SnapshotFormat;
import io.quorate.engine.server.compat.EtcdSnapshotFormat;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.plugin.PluginCalls;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.engine.server.storage.DataDirectory;
import io.quorate.spi.plugin.Settings;
import io.quorate.spi.transport.HttpFallback;
import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.Transport;
import io.quorate.spi.transport.TransportEnv;
import io.quorate.spi.transport.TransportMetrics;
import io.quorate.spi.transport.TransportProvider;
import io.quorate.spi.transport.TransportTls;

import jakarta.inject.Inject;
import jakarta.inject.Singleton;

import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

import javax.net.ssl.SSLSocketFactory;

/** Connects the node to the configured transport plugin, which owns the peer listeners. */
@Singleton
public final class PeerNetwork implements TransportFactory {
    private final TransportProvider provider;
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
    // Set once, by the thread that starts the node.
    private List<InetSocketAddress> boundAddresses = List.of();

    /**
     * Creates the network without opening the transport.
     *
     * @throws ConfigException if the transport is not installed or cannot serve the peer URLs
     */
    @Inject
    PeerNetwork(
            ServerConfig config,
            MemoryBudget memory,
            PluginRegistry plugins,
            DataDirectory directory,
            ServerTls serverTls,
            MetricRegistry metrics,
            PeerHttpServer httpFallback) {
        this.provider = plugins.transport(config.cluster().transport());
        this.settings = config.cluster().settings();
        this.listenUrls = config.addresses().listenPeer();
        this.tcpUrls = listenUrls.stream().filter(url -> !url.isUnixSocket()).toList();
        this.unixUrls = listenUrls.stream().filter(MemberUrl::isUnixSocket).toList();
        if (!unixUrls.isEmpty() && !provider.supportsUnixSockets()) {
            throw new ConfigException(
                    "cannot listen on %s: transport \"%s\" does not support Unix domain sockets; use http or https peer URLs, or --transport=tcp"
                            .formatted(unixUrls.getFirst(), provider.name()));
        }
        this.reusePort = config.hostOptions().reusePort();
        // Raft's flow control normally keeps a queue well below this limit.
        this.sendQueueBytes =
                Math.max(
                        memory.raft().capacityBytes() / 2,
                        Math.max(4L << 20, 3L * config.limits().maxRequestBytes()));
        // Each connection has a platform thread, whose stack is outside the heap.
        this.maxInboundConnections = Math.clamp(memory.heapBytes() / (3 << 20), 80, 1024);
        // An entry is copied about six times between the socket and the state store. The limit does
        // not depend on --max-request-bytes alone, because a peer's may be larger.
        this.maxReceiveBytes =
                Math.clamp(
                        Math.max(memory.heapBytes() / 16, 2L * config.limits().maxRequestBytes()),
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
        Transport transport =
                PluginCalls.run(
                        "transport",
                        provider,
                        "serve " + String.join(",", MemberUrl.toStrings(listenUrls)),
                        () -> provider.open(new Env(clusterId, self), handler));
        boundAddresses = transport.addresses();
        return transport;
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
    public Optional<SSLSocketFactory> sslSocketFactory() {
        return serverTls.peer().map(TlsContexts::clientSocketFactory);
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

    private final class Env implements TransportEnv {
        private final long clusterId;
        private final Peer self;
        private final TransportMetrics transportMetrics;

        Env(long clusterId, Peer self) {
            this.clusterId = clusterId;
            this.self = self;
            this.transportMetrics = new PeerMetrics(metrics, self.memberId());
        }

        @Override
        public long clusterId() {
            return clusterId;
        }

        @Override
        public Peer self() {
            return self;
        }

        @Override
        public String version() {
            return ServerVersion.ETCD;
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
            return tcpUrls.stream().map(MemberUrl::address).toList();
        }

        @Override
        public List<String> unixListenUrls() {
            return MemberUrl.toStrings(unixUrls);
        }

        @Override
        public boolean reusePort() {
            return reusePort;
        }

        @Override
        public Settings settings() {
            return new Settings("transport " + provider.name(), settings);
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
            return transportMetrics;
        }

        @Override
        public Optional<HttpFallback> httpFallback() {
            return Optional.of(httpFallback);
        }
    }
}
