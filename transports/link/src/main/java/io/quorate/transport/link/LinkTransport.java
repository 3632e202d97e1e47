package io.quorate.transport.link;

import io.quorate.spi.plugin.Settings;
import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.SnapshotBody;
import io.quorate.spi.transport.Transport;
import io.quorate.spi.transport.TransportEnv;
import io.quorate.spi.transport.TransportException;
import io.quorate.spi.transport.TransportHandler;

import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Members over sockets. Each member connects to each other one, for what it has to send: one
 * connection for messages that stays, and one for each snapshot. What comes back on it is answers
 * only. So there is nothing to agree on between two members that connect to each other at the same
 * time.
 */
public final class LinkTransport implements Transport {

    private final TransportEnv env;
    private final LinkSettings settings;
    private final Carrier carrier;
    private final TransportHandler handler;
    private final Deadlines deadlines = new Deadlines();
    private final Dialer dialer;
    private final Listeners listeners;
    private final Map<Long, PeerLink> links = new ConcurrentHashMap<>();
    private final Set<SnapshotSend> snapshots = ConcurrentHashMap.newKeySet();
    private final Set<Incoming> incoming = ConcurrentHashMap.newKeySet();
    private final Gate gate;
    private volatile boolean closed;

    private LinkTransport(
            TransportEnv env,
            LinkSettings settings,
            TransportHandler handler,
            Carrier carrier,
            Listeners listeners) {
        this.env = env;
        this.carrier = carrier;
        this.settings = settings;
        this.gate = new Gate(handler);
        this.handler = gate;
        this.listeners = listeners;
        this.dialer = new Dialer(env, settings, deadlines, carrier);
    }

    /**
     * Binds the addresses and starts to accept; see {@link
     * io.quorate.spi.transport.TransportProvider#open}.
     */
    public static LinkTransport open(TransportEnv env, TransportHandler handler, Carrier carrier) {
        return open(env, env.settings(), handler, carrier);
    }

    /**
     * The same for a plugin with settings of its own.
     *
     * @param given those of {@code env}, of which the plugin has read its own; what is unknown then
     *     is refused
     */
    public static LinkTransport open(
            TransportEnv env, Settings given, TransportHandler handler, Carrier carrier) {
        LinkSettings settings = LinkSettings.of(given);
        Listeners listeners = new Listeners(env, settings);
        LinkTransport transport = new LinkTransport(env, settings, handler, carrier, listeners);
        listeners.accept(transport::take);
        return transport;
    }

    /**
     * Takes a connection that came by another way than the addresses; see {@link Carrier#socket}.
     */
    public void accept(Socket socket) {
        take(socket, false);
    }

    private void take(Socket socket, boolean secure) {
        Incoming connection =
                new Incoming(socket, secure, env, settings, handler, deadlines, carrier);
        if (incoming.size() >= settings.incomingMax()) {
            connection.close();
            return;
        }
        incoming.add(connection);
        // After the add, so that either this or close() sees the other.
        if (closed) connection.close();
        // A platform thread, as that of the writer: see PeerLink.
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
    public void put(Peer peer) {
        links.compute(
                peer.memberId(),
                (id, old) -> {
                    if (old != null && old.peer().equals(peer)) return old;
                    if (old != null) old.end();
                    return closed ? null : new PeerLink(peer, env, settings, handler, dialer);
                });
        if (closed) remove(peer.memberId());
    }

    @Override
    public void remove(long memberId) {
        PeerLink link = links.remove(memberId);
        if (link != null) link.end();
        for (SnapshotSend send : snapshots) {
            if (send.to() == memberId) send.cancel();
        }
        // It comes back, and hears then why it is not let in.
        for (Incoming connection : incoming) {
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
                            "no way to peer " + Long.toHexString(to) + "; it is not a member",
                            null));
            return result;
        }
        SnapshotSend send = new SnapshotSend(link.peer(), header, body, env, dialer, result);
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
        links.keySet().forEach(this::remove);
        snapshots.forEach(SnapshotSend::cancel);
        incoming.forEach(Incoming::close);
        deadlines.close();
        gate.close();
        carrier.close();
    }
}
