package io.quorate.engine.server.network;

import static java.lang.System.Logger.Level.INFO;

import io.quorate.api.common.LogFields;
import io.quorate.api.metrics.Counter;
import io.quorate.api.metrics.Histogram;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.spi.transport.TransportMetrics;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Exports the transport's counters under etcd's metric names. Also logs connections with etcd's
 * messages, whatever the transport, because deployment scripts wait for them.
 */
final class PeerMetrics implements TransportMetrics {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.server");
    private static final double[] ROUND_TRIP_BUCKETS = Histogram.exponentialBuckets(0.0001, 2, 16);
    private static final double NANOS_PER_SECOND = 1e9;

    /** Bounds the label values, because any client of the peer port can claim a member ID. */
    private static final int MAX_PEERS = 128;

    private final MetricRegistry metrics;
    private final String localId;
    private final System.Logger.Level disconnectLevel;

    // Cached by peer: every message is counted, and a registry lookup costs more than Raft's
    // processing of the message.
    private final Map<Long, Counter> sentBytesByPeer = new ConcurrentHashMap<>();
    private final Map<Long, Counter> receivedBytesByPeer = new ConcurrentHashMap<>();

    private final Set<Long> labeledPeers = ConcurrentHashMap.newKeySet();

    // Guarded by this. A peer has two connections while it changes its transport.
    private final Map<Long, Integer> connectionsByPeer = new HashMap<>();

    PeerMetrics(MetricRegistry metrics, long memberId, System.Logger.Level disconnectLevel) {
        this.disconnectLevel = disconnectLevel;
        this.metrics = metrics;
        this.localId = hex(memberId);
    }

    @Override
    public void sent(long to, long bytes) {
        Counter counter = sentBytesByPeer.get(to);
        if (counter == null) {
            counter = sentBytesByPeer.computeIfAbsent(labelId(to), this::sentBytesCounter);
        }
        counter.add(bytes);
    }

    private Counter sentBytesCounter(long to) {
        return metrics.counter(
                "etcd_network_peer_sent_bytes_total",
                "The total number of bytes sent to peers.",
                "To",
                hex(to));
    }

    @Override
    public void received(long from, long bytes) {
        Counter counter = receivedBytesByPeer.get(from);
        if (counter == null) {
            counter =
                    receivedBytesByPeer.computeIfAbsent(labelId(from), this::receivedBytesCounter);
        }
        counter.add(bytes);
    }

    private Counter receivedBytesCounter(long from) {
        return metrics.counter(
                "etcd_network_peer_received_bytes_total",
                "The total number of bytes received from peers.",
                "From",
                hex(from));
    }

    @Override
    public void sendFailed(long to, long messages) {
        metrics.counter(
                        "etcd_network_peer_sent_failures_total",
                        "The total number of send failures from peers.",
                        "To",
                        hex(labelId(to)))
                .add(messages);
    }

    @Override
    public void receiveFailed(long from) {
        metrics.counter(
                        "etcd_network_peer_received_failures_total",
                        "The total number of receive failures from peers.",
                        "From",
                        hex(labelId(from)))
                .increment();
    }

    @Override
    public void roundTrip(long to, long nanos) {
        metrics.histogram(
                        "etcd_network_peer_round_trip_time_seconds",
                        "Round-Trip-Time histogram between peers",
                        ROUND_TRIP_BUCKETS,
                        "To",
                        hex(labelId(to)))
                .observe(nanos / NANOS_PER_SECOND);
    }

    @Override
    public synchronized void connected(long to) {
        if (connectionsByPeer.merge(to, 1, Integer::sum) > 1) return;
        setActiveConnections(to, 1);
        // Without a sample of zero, rate() would miss the first failures.
        sendFailed(to, 0);
        LOG.log(INFO, "peer became active", LogFields.of("peer-id", hex(to)));
        LOG.log(INFO, "established TCP streaming connection with remote peer", streamFields(to));
    }

    @Override
    public synchronized void disconnected(long to) {
        connectionsByPeer.computeIfPresent(to, (id, count) -> count == 1 ? null : count - 1);
        if (connectionsByPeer.containsKey(to)) return;
        setActiveConnections(to, 0);
        LOG.log(
                disconnectLevel,
                "lost TCP streaming connection with remote peer",
                streamFields(to));
        metrics.counter(
                        "etcd_network_disconnected_peers_total",
                        "The total number of disconnected peers.",
                        "Local",
                        localId,
                        "Remote",
                        hex(labelId(to)))
                .increment();
    }

    private Map<String, Object> streamFields(long peer) {
        return LogFields.of("local-member-id", localId, "remote-peer-id", hex(peer));
    }

    /** Records the number of peers for which the member has fallen back to {@code rafthttp}. */
    void setFallbackPeers(int count) {
        metrics.gauge(
                        "quorate_network_fallback_peers",
                        "The number of peers that are reached with rafthttp because they use"
                                + " another transport.")
                .set(count);
    }

    private void setActiveConnections(long peer, int connections) {
        metrics.gauge(
                        "etcd_network_active_peers",
                        "The current number of active peer connections.",
                        "Local",
                        localId,
                        "Remote",
                        hex(labelId(peer)))
                .set(connections);
    }

    /** Returns the ID under which a peer is reported. The peers beyond the limit share the ID 0. */
    private long labelId(long id) {
        if (labeledPeers.contains(id)) return id;
        if (labeledPeers.size() < MAX_PEERS) labeledPeers.add(id);
        return labeledPeers.contains(id) ? id : 0;
    }

    private static String hex(long id) {
        return Long.toHexString(id);
    }
}
