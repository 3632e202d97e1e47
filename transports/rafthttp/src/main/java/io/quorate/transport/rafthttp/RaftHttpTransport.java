package io.quorate.transport.rafthttp;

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
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A transport that speaks etcd's HTTP/1.1 peer protocol. Unlike in the other transports, the
 * receiver of messages dials: it sends a GET, and the response is an endless stream.
 *
 * <pre>
 * request                      carries                   client          server
 *
 * GET  /raft/stream/msgapp/ID  appends to the client     StreamReader    StreamWriter
 * GET  /raft/stream/message/ID other messages to it      StreamReader    StreamWriter
 * POST /raft                   one message, if no stream Pipeline        InboundHttpConnection
 * GET  /raft/probing           the server's time         Pipeline        InboundHttpConnection
 * POST /raft/snapshot          a message and a database  SnapshotUpload  InboundHttpConnection
 * </pre>
 */
final class RaftHttpTransport implements Transport {
    private final TransportContext local;
    private final PeerListeners listeners;
    private final Map<Long, RemotePeer> remotes = new ConcurrentHashMap<>();
    private final Set<InboundHttpConnection> incoming = ConcurrentHashMap.newKeySet();
    private volatile boolean closed;

    RaftHttpTransport(TransportEnv env, TransportHandler handler) {
        TransportSettings settings = TransportSettings.of(env.settings());
        this.listeners = new PeerListeners(env, settings);
        this.local =
                new TransportContext(
                        env, settings, new GuardedHandler(handler), new SocketDeadlines());
        listeners.accept(this::serve);
    }

    private void serve(Socket socket, boolean secure) {
        var connection = new InboundHttpConnection(local, socket, secure, this::remote);
        if (incoming.size() >= local.settings().maxIncoming()) {
            connection.close();
            return;
        }
        incoming.add(connection);
        // A platform thread, because it may become a stream writer and wakes up faster than a
        // virtual one.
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

    private Optional<RemotePeer> remote(long memberId) {
        return Optional.ofNullable(remotes.get(memberId));
    }

    @Override
    public void putPeer(Peer peer) {
        remotes.compute(
                peer.memberId(),
                (id, old) -> {
                    if (old != null && old.peer().equals(peer)) return old;
                    if (old != null) old.close();
                    return closed ? null : new RemotePeer(local, peer);
                });
        if (closed) removePeer(peer.memberId());
    }

    @Override
    public void removePeer(long memberId) {
        RemotePeer remote = remotes.remove(memberId);
        if (remote != null) remote.close();
    }

    @Override
    public void send(long to, byte[] message) {
        RemotePeer remote = remotes.get(to);
        if (remote != null) remote.send(message);
    }

    @Override
    public CompletableFuture<Void> sendSnapshot(long to, byte[] header, SnapshotBody body) {
        RemotePeer remote = remotes.get(to);
        if (remote != null) return remote.sendSnapshot(header, body);
        body.close();
        return CompletableFuture.failedFuture(
                new TransportException(
                        "cannot reach peer %x: it is not a member".formatted(to), null));
    }

    @Override
    public OptionalLong connectedSince(long memberId) {
        return remote(memberId).map(RemotePeer::connectedSince).orElse(OptionalLong.empty());
    }

    @Override
    public List<InetSocketAddress> addresses() {
        return listeners.addresses();
    }

    @Override
    public void close() {
        closed = true;
        listeners.close();
        remotes.keySet().forEach(this::removePeer);
        incoming.forEach(InboundHttpConnection::close);
        local.deadlines().close();
        local.handler().close();
    }
}
