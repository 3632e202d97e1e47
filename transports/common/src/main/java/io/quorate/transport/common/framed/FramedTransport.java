package io.quorate.transport.common.framed;

import io.quorate.spi.plugin.Settings;
import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.SnapshotBody;
import io.quorate.spi.transport.Transport;
import io.quorate.spi.transport.TransportEnv;
import io.quorate.spi.transport.TransportException;
import io.quorate.spi.transport.TransportHandler;
import io.quorate.transport.common.GuardedHandler;
import io.quorate.transport.common.PeerListeners;
import io.quorate.transport.common.SocketDeadlines;
import io.quorate.transport.common.TransportSettings;

import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A transport that runs the framed protocol over a {@link Carrier}. Each member dials each peer for
 * its own outgoing traffic: one persistent connection for messages, and one per snapshot. Only
 * responses flow back, so members that dial each other simultaneously need no tie-breaking.
 * Thread-safe.
 */
public final class FramedTransport implements Transport {

    private final TransportEnv env;
    private final TransportSettings settings;
    private final Carrier carrier;
    private final TransportHandler handler;
    private final SocketDeadlines deadlines = new SocketDeadlines();
    private final PeerDialer dialer;
    private final PeerListeners listeners;
    private final Map<Long, PeerLink> links = new ConcurrentHashMap<>();
    private final Set<OutboundSnapshot> snapshots = ConcurrentHashMap.newKeySet();
    private final Set<InboundConnection> incoming = ConcurrentHashMap.newKeySet();
    private final GuardedHandler guard;
    private volatile boolean closed;

    private FramedTransport(
            TransportEnv env,
            TransportSettings settings,
            TransportHandler handler,
            Carrier carrier,
            PeerListeners listeners) {
        this.env = env;
        this.carrier = carrier;
        this.settings = settings;
        this.guard = new GuardedHandler(handler);
        this.handler = guard;
        this.listeners = listeners;
        this.dialer = new PeerDialer(env, settings, deadlines, carrier);
    }

    /**
     * Binds the listen addresses and starts accepting; see {@link
     * io.quorate.spi.transport.TransportProvider#open}.
     */
    public static FramedTransport open(
            TransportEnv env, TransportHandler handler, Carrier carrier) {
        return open(env, env.settings(), handler, carrier);
    }

    /**
     * Opens the transport for a plugin that has settings of its own.
     *
     * @param pluginSettings the settings from {@code env}, after the plugin has read its keys; keys
     *     that remain unknown are rejected
     */
    public static FramedTransport open(
            TransportEnv env, Settings pluginSettings, TransportHandler handler, Carrier carrier) {
        TransportSettings settings = TransportSettings.of(pluginSettings);
        PeerListeners listeners = new PeerListeners(env, settings);
        FramedTransport transport = new FramedTransport(env, settings, handler, carrier, listeners);
        listeners.accept(transport::serve);
        return transport;
    }

    /** Accepts a connection that did not come from a listen address; see {@link Carrier#socket}. */
    public void accept(Socket socket) {
        serve(socket, false);
    }

    private void serve(Socket socket, boolean secure) {
        InboundConnection connection =
                new InboundConnection(socket, secure, env, settings, handler, deadlines, carrier);
        if (incoming.size() >= settings.maxIncoming()) {
            connection.close();
            return;
        }
        incoming.add(connection);
        // Checked after the add, so that a concurrent close() cannot miss the connection.
        if (closed) connection.close();
        // A platform thread, for the reasons given in PeerLink.
        Thread.ofPlatform()
                .daemon()
                .name("peer-from-" + socket.getRemoteSocketAddress())
                .start(() -> {
                    try {
                        connection.run();
                    } finally {
                        incoming.remove(connection);
                    }
                });
    }

    @Override
    public void putPeer(Peer peer) {
        links.compute(
                peer.memberId(),
                (id, old) -> {
                    if (old != null && old.peer().equals(peer)) return old;
                    if (old != null) old.close();
                    return closed ? null : new PeerLink(peer, env, settings, handler, dialer);
                });
        if (closed) removePeer(peer.memberId());
    }

    @Override
    public void removePeer(long memberId) {
        PeerLink link = links.remove(memberId);
        if (link != null) link.close();
        for (OutboundSnapshot send : snapshots) {
            if (send.to() == memberId) send.cancel();
        }
        // The peer will reconnect, and the handshake then tells it why it is rejected.
        for (InboundConnection connection : incoming) {
            if (connection.from() == memberId) connection.close();
        }
    }

    @Override
    public void send(long to, byte[] message) {
        sendAll(to, List.of(message));
    }

    @Override
    public void sendAll(long to, List<byte[]> messages) {
        PeerLink link = links.get(to);
        if (link != null) link.send(messages);
    }

    @Override
    public CompletableFuture<Void> sendSnapshot(long to, byte[] header, SnapshotBody body) {
        CompletableFuture<Void> result = new CompletableFuture<>();
        PeerLink link = links.get(to);
        if (link == null || closed) {
            body.close();
            result.completeExceptionally(
                    new TransportException(
                            "cannot reach peer " + Long.toHexString(to) + ": it is not a member",
                            null));
            return result;
        }
        OutboundSnapshot send =
                new OutboundSnapshot(link.peer(), header, body, env, dialer, result);
        snapshots.add(send);
        if (closed) send.cancel();
        result.whenComplete((done, thrown) -> snapshots.remove(send));
        Thread.ofVirtual().name("snapshot-to-" + Long.toHexString(to)).start(send);
        return result.copy();
    }

    @Override
    public OptionalLong connectedSince(long memberId) {
        PeerLink link = links.get(memberId);
        return link == null ? OptionalLong.empty() : link.connectedSince();
    }

    @Override
    public List<InetSocketAddress> addresses() {
        return listeners.addresses();
    }

    @Override
    public void close() {
        closed = true;
        listeners.close();
        links.keySet().forEach(this::removePeer);
        snapshots.forEach(OutboundSnapshot::cancel);
        incoming.forEach(InboundConnection::close);
        deadlines.close();
        guard.close();
        carrier.close();
    }
}
