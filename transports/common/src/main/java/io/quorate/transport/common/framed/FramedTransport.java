package io.quorate.transport.common.framed;

import io.quorate.api.common.MemberScope;
import io.quorate.api.common.MemberUrl;
import io.quorate.spi.plugin.Settings;
import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.SnapshotBody;
import io.quorate.spi.transport.Transport;
import io.quorate.spi.transport.TransportEnv;
import io.quorate.spi.transport.TransportException;
import io.quorate.spi.transport.TransportHandler;
import io.quorate.transport.common.GuardedHandler;
import io.quorate.transport.common.InboundSockets;
import io.quorate.transport.common.PeerDownDetector;
import io.quorate.transport.common.PeerListeners;
import io.quorate.transport.common.SocketDeadlines;
import io.quorate.transport.common.TransportSettings;

import java.net.InetSocketAddress;
import java.net.Socket;
import java.security.SecureRandom;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A transport that runs the framed protocol over a {@link PipeFactory}. Each member dials each peer
 * for its own outgoing traffic: one persistent connection for messages, and one per snapshot. Only
 * responses flow back, so members that dial each other simultaneously need no tie-breaking. A peer
 * that responds but has not dialed this member is offered a {@link ReverseConnection}. Thread-safe.
 */
public final class FramedTransport implements Transport {

    private final TransportEnv env;
    private final TransportSettings settings;
    private final PipeFactory pipeFactory;
    private final TransportHandler handler;
    private final SocketDeadlines deadlines = new SocketDeadlines();
    private final long processId = new SecureRandom().nextLong() | 1;
    private final PeerDialer dialer;
    private final PeerListeners listeners;
    private final InboundSockets inboundSockets;
    private final MessageReceiver receiver;
    private final Map<Long, PeerLink> links = new ConcurrentHashMap<>();
    private final Set<OutboundSnapshot> snapshots = ConcurrentHashMap.newKeySet();
    private final Set<InboundConnection> inboundConnections = ConcurrentHashMap.newKeySet();
    private final Map<Long, ReverseConnection> reverseConnections = new ConcurrentHashMap<>();
    private final GuardedHandler guardedHandler;
    private final PeerDownDetector downDetector;
    private volatile boolean closed;

    private FramedTransport(
            TransportEnv env,
            TransportSettings settings,
            TransportHandler handler,
            PipeFactory pipeFactory,
            PeerListeners listeners) {
        this.env = env;
        this.pipeFactory = pipeFactory;
        this.settings = settings;
        this.guardedHandler = new GuardedHandler(handler);
        this.handler = guardedHandler;
        this.downDetector = new PeerDownDetector(guardedHandler, settings);
        this.listeners = listeners;
        this.inboundSockets = new InboundSockets(settings.maxIncoming());
        this.receiver = new MessageReceiver(env, guardedHandler, settings.receiveLimit(env));
        this.dialer = new PeerDialer(env, settings, deadlines, pipeFactory, processId);
    }

    /**
     * Binds the listen addresses and starts accepting; see {@link
     * io.quorate.spi.transport.TransportProvider#open}.
     */
    public static FramedTransport open(
            TransportEnv env, TransportHandler handler, PipeFactory pipeFactory) {
        return open(env, env.settings(), handler, pipeFactory);
    }

    /**
     * Opens the transport for a plugin that has additional settings.
     *
     * @param pluginSettings the settings from {@code env}, after the plugin has read its keys; keys
     *     that remain unknown are rejected
     */
    public static FramedTransport open(
            TransportEnv env,
            Settings pluginSettings,
            TransportHandler handler,
            PipeFactory pipeFactory) {
        TransportSettings settings = TransportSettings.of(pluginSettings, env);
        PeerListeners listeners = new PeerListeners(env, settings);
        FramedTransport transport =
                new FramedTransport(env, settings, handler, pipeFactory, listeners);
        listeners.accept(transport::serve);
        return transport;
    }

    /**
     * Accepts a connection that did not come from a listen address; see {@link PipeFactory#socket}.
     */
    public void accept(Socket socket) {
        serve(socket, false);
    }

    private void serve(Socket socket, boolean secure) {
        InboundConnection connection =
                new InboundConnection(
                        socket,
                        secure,
                        env,
                        settings,
                        handler,
                        deadlines,
                        pipeFactory,
                        receiver,
                        links::get,
                        processId);
        inboundSockets.serve(
                socket,
                onRole -> {
                    inboundConnections.add(connection);
                    try {
                        connection.run(onRole);
                    } finally {
                        inboundConnections.remove(connection);
                    }
                    long peerId = connection.peerId();
                    if (connection.carriesMessagesFrom(peerId)) probeUnlessReceiving(peerId);
                });
    }

    /** Dials a connection for the messages of a peer that responds at a URL, unless it has one. */
    private void offerReverseConnection(Peer peer, MemberUrl url) {
        long peerId = peer.memberId();
        if (!pipeFactory.dialsPeerUrls() || hasDialedThisMember(peerId)) return;
        var reverse = new ReverseConnection();
        if (reverseConnections.putIfAbsent(peerId, reverse) != null) return;
        // Checked after the insertion, so that a concurrent removePeer() cannot miss it.
        if (!links.containsKey(peerId)) reverse.cancel();
        MemberScope.daemonThread("peer-from-" + Long.toHexString(peerId))
                .start(() -> {
                    try {
                        reverse.run(peer, url, dialer, receiver);
                    } finally {
                        reverseConnections.remove(peerId);
                    }
                    if (reverse.wasEstablished()) probeUnlessReceiving(peerId);
                });
    }

    private boolean hasDialedThisMember(long peerId) {
        return inboundConnections.stream().anyMatch(open -> open.carriesMessagesFrom(peerId));
    }

    /** Checks whether a peer is down if its messages can no longer arrive. */
    private void probeUnlessReceiving(long peerId) {
        PeerLink link = links.get(peerId);
        ReverseConnection reverse = reverseConnections.get(peerId);
        boolean receiving =
                hasDialedThisMember(peerId) || (reverse != null && reverse.wasEstablished());
        if (link != null && !receiving && pipeFactory.dialsPeerUrls()) {
            downDetector.onConnectionClosed(link.peer());
        }
    }

    @Override
    public void putPeer(Peer peer) {
        links.compute(
                peer.memberId(),
                (id, existingLink) -> {
                    if (existingLink != null && existingLink.peer().equals(peer)) {
                        return existingLink;
                    }
                    if (existingLink != null) existingLink.close();
                    return closed
                            ? null
                            : new PeerLink(
                                    peer,
                                    env,
                                    settings,
                                    handler,
                                    dialer,
                                    url -> {
                                        // A copy may have connected before this member reached the
                                        // original.
                                        inboundConnections.forEach(open -> open.closeIfCopyOf(id));
                                        offerReverseConnection(peer, url);
                                    });
                });
        if (closed) removePeer(peer.memberId());
    }

    @Override
    public void removePeer(long memberId) {
        PeerLink link = links.remove(memberId);
        if (link != null) link.close();
        ReverseConnection reverse = reverseConnections.get(memberId);
        if (reverse != null) reverse.cancel();
        for (OutboundSnapshot snapshot : snapshots) {
            if (snapshot.peerId() == memberId) snapshot.cancel();
        }
        // The peer will reconnect, and the handshake then reports why it is rejected.
        for (InboundConnection connection : inboundConnections) {
            if (connection.peerId() == memberId) connection.close();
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
        OutboundSnapshot snapshot =
                new OutboundSnapshot(link.peer(), header, body, env, dialer, result);
        snapshots.add(snapshot);
        if (closed) snapshot.cancel();
        result.whenComplete((done, thrown) -> snapshots.remove(snapshot));
        MemberScope.daemonThread("snapshot-to-" + Long.toHexString(to)).start(snapshot);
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
        inboundSockets.close();
        deadlines.close();
        guardedHandler.close();
        pipeFactory.close();
    }
}
