package io.quorate.spi.transport.tck;

import io.quorate.spi.plugin.Settings;
import io.quorate.spi.transport.HttpFallback;
import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.RejectionReason;
import io.quorate.spi.transport.Transport;
import io.quorate.spi.transport.TransportEnv;
import io.quorate.spi.transport.TransportHandler;
import io.quorate.spi.transport.TransportMetrics;
import io.quorate.spi.transport.TransportProvider;
import io.quorate.spi.transport.TransportTls;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/** A member under test: its transport, and a record of all callbacks to its handler. */
final class TestPeer implements AutoCloseable {
    static final int SMALL_LIMIT_BYTES = 1 << 20;
    static final int SMALL_LIMIT_CONNECTIONS = 8;
    static final InetSocketAddress ANY_PORT =
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    static final List<String> ADVERTISED_URLS = List.of("http://localhost:1", "http://localhost:2");

    final long id;
    final Transport transport;
    final BlockingQueue<ReceivedPayload> messages = new LinkedBlockingQueue<>();
    final BlockingQueue<ReceivedPayload> snapshots = new LinkedBlockingQueue<>();
    final BlockingQueue<Long> unreachableIds = new LinkedBlockingQueue<>();
    final BlockingQueue<Long> downIds = new LinkedBlockingQueue<>();
    final BlockingQueue<Rejection> rejections = new LinkedBlockingQueue<>();
    final BlockingQueue<IOException> snapshotFailures = new LinkedBlockingQueue<>();
    final Set<Long> removedIds = ConcurrentHashMap.newKeySet();
    final AtomicLong roundTrips = new AtomicLong();
    final AtomicLong sentBytes = new AtomicLong();
    final AtomicLong receivedBytes = new AtomicLong();
    final AtomicLong sendFailures = new AtomicLong();
    final AtomicLong connectedPeers = new AtomicLong();
    final Set<Peer> admissionRequests = ConcurrentHashMap.newKeySet();

    /** Sees every message before it is queued, including those that a test skips while it waits. */
    volatile Consumer<byte[]> messageObserver = message -> {};

    private final boolean secure;
    private volatile SnapshotReader snapshotReader = InputStream::readAllBytes;

    private TestPeer(Options options, TransportProvider provider, Map<String, String> settings) {
        this.id = options.id;
        this.secure = options.tls.isPresent();
        this.transport = provider.open(new Env(options, settings), new Handler());
    }

    static TestPeer open(
            Options options, TransportProvider provider, Map<String, String> settings) {
        return new TestPeer(options, provider, settings);
    }

    /** Sets how subsequent snapshots are consumed. */
    void setSnapshotReader(SnapshotReader reader) {
        snapshotReader = reader;
    }

    InetSocketAddress address() {
        return transport.addresses().getFirst();
    }

    Peer asPeer() {
        return asPeerAt(address());
    }

    /** Returns this member as a peer at another address, such as that of a proxy. */
    Peer asPeerAt(InetSocketAddress address) {
        String scheme = secure ? "https" : "http";
        return new Peer(id, List.of(scheme + "://localhost:" + address.getPort()));
    }

    @Override
    public void close() {
        transport.close();
    }

    /** Consumes a snapshot body and returns the bytes to record. */
    interface SnapshotReader {
        byte[] read(InputStream body) throws IOException;
    }

    record ReceivedPayload(long from, byte[] header, byte[] body) {}

    record Rejection(long memberId, RejectionReason reason, String explanation) {}

    /** Where a member listens. Only the first address uses TLS, if that is configured. */
    record Listeners(List<InetSocketAddress> addresses, List<String> unixUrls) {}

    /** The identity and configuration of a test member. */
    record Options(
            long id,
            long clusterId,
            String version,
            Optional<TransportTls> tls,
            Optional<HttpFallback> http,
            boolean smallLimits,
            Listeners listeners) {
        static Options of(long id) {
            return new Options(
                    id,
                    0xc1,
                    "3.7.1",
                    Optional.empty(),
                    Optional.empty(),
                    false,
                    new Listeners(List.of(ANY_PORT), List.of()));
        }

        Options withClusterId(long newClusterId) {
            return new Options(id, newClusterId, version, tls, http, smallLimits, listeners);
        }

        Options withVersion(String newVersion) {
            return new Options(id, clusterId, newVersion, tls, http, smallLimits, listeners);
        }

        Options with(TransportTls tlsConfig) {
            return new Options(
                    id, clusterId, version, Optional.of(tlsConfig), http, smallLimits, listeners);
        }

        Options with(HttpFallback httpFallback) {
            return new Options(
                    id, clusterId, version, tls, Optional.of(httpFallback), smallLimits, listeners);
        }

        Options with(Listeners newListeners) {
            return new Options(id, clusterId, version, tls, http, smallLimits, newListeners);
        }

        Options withSmallLimits() {
            return new Options(id, clusterId, version, tls, http, true, listeners);
        }
    }

    private final class Env implements TransportEnv {
        private final Options options;
        private final Map<String, String> settings;

        Env(Options options, Map<String, String> settings) {
            this.options = options;
            this.settings = settings;
        }

        @Override
        public long clusterId() {
            return options.clusterId;
        }

        @Override
        public Peer self() {
            return new Peer(options.id, ADVERTISED_URLS);
        }

        @Override
        public String version() {
            return options.version;
        }

        @Override
        public List<InetSocketAddress> listenAddresses() {
            return options.listeners.addresses;
        }

        @Override
        public List<String> unixListenUrls() {
            return options.listeners.unixUrls;
        }

        @Override
        public boolean secure(int index) {
            return options.tls.isPresent() && index == 0;
        }

        @Override
        public long sendQueueBytes() {
            return options.smallLimits ? SMALL_LIMIT_BYTES : TransportEnv.super.sendQueueBytes();
        }

        @Override
        public int maxReceiveBytes() {
            return options.smallLimits ? SMALL_LIMIT_BYTES : TransportEnv.super.maxReceiveBytes();
        }

        @Override
        public int maxInboundConnections() {
            return options.smallLimits
                    ? SMALL_LIMIT_CONNECTIONS
                    : TransportEnv.super.maxInboundConnections();
        }

        @Override
        public Settings settings() {
            return new Settings("transport", settings);
        }

        @Override
        public Optional<TransportTls> tls() {
            return options.tls;
        }

        @Override
        public Optional<HttpFallback> httpFallback() {
            return options.http;
        }

        @Override
        public TransportMetrics metrics() {
            return new TransportMetrics() {
                @Override
                public void connected(long to) {
                    connectedPeers.incrementAndGet();
                }

                @Override
                public void disconnected(long to) {
                    connectedPeers.decrementAndGet();
                }

                @Override
                public void roundTrip(long to, long nanos) {
                    roundTrips.incrementAndGet();
                }

                @Override
                public void sent(long to, long bytes) {
                    sentBytes.addAndGet(bytes);
                }

                @Override
                public void received(long from, long bytes) {
                    receivedBytes.addAndGet(bytes);
                }

                @Override
                public void sendFailed(long to, long messages) {
                    sendFailures.addAndGet(messages);
                }
            };
        }
    }

    private final class Handler implements TransportHandler {
        private static final byte[] EMPTY_HEADER = {};

        @Override
        public Optional<RejectionReason> admit(Peer from) {
            admissionRequests.add(from);
            return removedIds.contains(from.memberId())
                    ? Optional.of(RejectionReason.REMOVED)
                    : Optional.empty();
        }

        @Override
        public void onMessage(long from, byte[] message) {
            messageObserver.accept(message);
            messages.add(new ReceivedPayload(from, EMPTY_HEADER, message));
        }

        @Override
        public void onSnapshot(long from, byte[] header, InputStream body) throws IOException {
            try {
                snapshots.add(new ReceivedPayload(from, header, snapshotReader.read(body)));
            } catch (IOException e) {
                snapshotFailures.add(e);
                throw e;
            }
        }

        @Override
        public void onUnreachable(long to) {
            unreachableIds.add(to);
        }

        @Override
        public void onPeerDown(long memberId) {
            downIds.add(memberId);
        }

        @Override
        public void onRejected(long memberId, RejectionReason reason, String explanation) {
            rejections.add(new Rejection(memberId, reason, explanation));
        }
    }
}
