package io.quorate.engine.server;

import io.quorate.api.listener.ConfigException;
import io.quorate.api.text.MemberUrl;
import io.quorate.api.tls.TlsContexts;
import io.quorate.engine.metrics.MetricRegistry;
import io.quorate.engine.node.Network;
import io.quorate.engine.node.PeerHandler;
import io.quorate.engine.node.SnapshotFormat;
import io.quorate.engine.node.Version;
import io.quorate.spi.plugin.Settings;
import io.quorate.spi.transport.HttpFallback;
import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.Transport;
import io.quorate.spi.transport.TransportEnv;
import io.quorate.spi.transport.TransportMetrics;
import io.quorate.spi.transport.TransportProvider;
import io.quorate.spi.transport.TransportTls;

import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

import javax.net.ssl.SSLSocketFactory;

/** The peer addresses of a member, in the hands of the transport that was chosen. */
final class PeerNetwork implements Network {
    private final TransportProvider provider;
    private final Map<String, String> settings;
    private final List<MemberUrl> listen;
    private final List<MemberUrl> ports;
    private final List<MemberUrl> files;
    private final boolean reusePort;
    private final Secrets secrets;
    private final MetricRegistry metrics;
    private final HttpFallback pages;
    private final Path incomingSnapshot;
    // Set once, by the thread that starts the node.
    private List<InetSocketAddress> bound = List.of();

    /**
     * @param reusePort whether other processes may listen there too
     * @param pages serves clients that come by HTTP
     * @param incomingSnapshot where a snapshot of etcd lies while it is read
     */
    PeerNetwork(
            TransportProvider provider,
            Map<String, String> settings,
            List<MemberUrl> listen,
            boolean reusePort,
            Secrets secrets,
            MetricRegistry metrics,
            HttpFallback pages,
            Path incomingSnapshot) {
        this.provider = provider;
        this.settings = settings;
        this.listen = listen;
        this.ports = listen.stream().filter(url -> !url.local()).toList();
        this.files = listen.stream().filter(MemberUrl::local).toList();
        if (!files.isEmpty() && !provider.overUnixSockets()) {
            throw new ConfigException(
                    "cannot listen on %s: the transport \"%s\" has no sockets of the file system; use http or https for peers, or --transport=tcp"
                            .formatted(files.getFirst(), provider.name()));
        }
        this.reusePort = reusePort;
        this.secrets = secrets;
        this.metrics = metrics;
        this.pages = pages;
        this.incomingSnapshot = incomingSnapshot;
    }

    @Override
    public Transport open(long clusterId, Peer self, PeerHandler handler) {
        Transport transport =
                PluginCall.run(
                        "transport",
                        provider,
                        "serve " + String.join(",", MemberUrl.texts(listen)),
                        () -> provider.open(new Env(clusterId, self), handler));
        bound = transport.addresses();
        return transport;
    }

    @Override
    public boolean reachesEtcd() {
        return provider.reachesEtcd();
    }

    @Override
    public SnapshotFormat snapshotFormat() {
        return reachesEtcd() ? new EtcdSnapshots(incomingSnapshot) : SnapshotFormat.ROWS;
    }

    @Override
    public Optional<SSLSocketFactory> secureSockets() {
        return secrets.peer().map(TlsContexts::outgoing);
    }

    /** {@code host:port} of each address, with the ports that the system chose; then the files. */
    List<String> addresses() {
        Stream<String> sockets =
                bound.stream()
                        .map(address ->
                                MemberUrl.hostPort(
                                        address.getAddress().getHostAddress(), address.getPort()));
        return Stream.concat(sockets, files.stream().map(MemberUrl::hostPort)).toList();
    }

    private final class Env implements TransportEnv {
        private final long clusterId;
        private final Peer self;
        private final TransportMetrics counts;

        Env(long clusterId, Peer self) {
            this.clusterId = clusterId;
            this.self = self;
            this.counts = new PeerMetrics(metrics, self.memberId());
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
            return Version.ETCD;
        }

        @Override
        public List<InetSocketAddress> listen() {
            return ports.stream().map(MemberUrl::address).toList();
        }

        @Override
        public List<String> listenUnix() {
            return MemberUrl.texts(files);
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
            return secrets.ofTransport();
        }

        @Override
        public boolean secure(int index) {
            return ports.get(index).secure();
        }

        @Override
        public TransportMetrics metrics() {
            return counts;
        }

        @Override
        public Optional<HttpFallback> http() {
            return Optional.of(pages);
        }
    }
}
