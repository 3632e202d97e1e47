package io.quorate.transport.rafthttp;

import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.SnapshotBody;
import io.quorate.spi.transport.Transport;
import io.quorate.spi.transport.TransportEnv;
import io.quorate.spi.transport.TransportException;
import io.quorate.spi.transport.TransportHandler;
import io.quorate.transport.link.Deadlines;
import io.quorate.transport.link.Gate;
import io.quorate.transport.link.LinkSettings;
import io.quorate.transport.link.Listeners;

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
 * Members over etcd's peer protocol, which is HTTP/1.1. Unlike with the other transports, it is the
 * receiver of messages that connects: it asks with a GET, and the answer never ends.
 *
 * <pre>
 * request                       carries                             asked by       answered by
 *
 * GET  /raft/stream/msgapp/ID   appends, to the asking member       Subscription   Outlet
 * GET  /raft/stream/message/ID  all other messages, the same way    Subscription   Outlet
 * POST /raft                    one message, for want of a stream   Pipeline       Incoming
 * GET  /raft/probing            the time of day                     Pipeline       Incoming
 * POST /raft/snapshot           a message and a database file       SnapshotPost   Incoming
 * </pre>
 */
final class RaftHttpTransport implements Transport {
    private final Local local;
    private final Listeners listeners;
    private final Map<Long, Remote> remotes = new ConcurrentHashMap<>();
    private final Set<Incoming> incoming = ConcurrentHashMap.newKeySet();
    private volatile boolean closed;

    RaftHttpTransport(TransportEnv env, TransportHandler handler) {
        LinkSettings settings = LinkSettings.of(env.settings());
        this.listeners = new Listeners(env, settings);
        this.local = new Local(env, settings, new Gate(handler), new Deadlines());
        listeners.accept(this::take);
    }

    private void take(Socket socket, boolean secure) {
        var connection = new Incoming(local, socket, secure, this::remote);
        if (incoming.size() >= local.settings().incomingMax()) {
            connection.close();
            return;
        }
        incoming.add(connection);
        // It may become the writer of a stream, and a platform thread is woken sooner.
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

    private Optional<Remote> remote(long memberId) {
        return Optional.ofNullable(remotes.get(memberId));
    }

    @Override
    public void put(Peer peer) {
        remotes.compute(
                peer.memberId(),
                (id, old) -> {
                    if (old != null && old.peer().equals(peer)) return old;
                    if (old != null) old.end();
                    return closed ? null : new Remote(local, peer);
                });
        if (closed) remove(peer.memberId());
    }

    @Override
    public void remove(long memberId) {
        Remote remote = remotes.remove(memberId);
        if (remote != null) remote.end();
    }

    @Override
    public void send(long to, byte[] message) {
        Remote remote = remotes.get(to);
        if (remote != null) remote.send(message);
    }

    @Override
    public CompletableFuture<Void> sendSnapshot(long to, byte[] header, SnapshotBody body) {
        Remote remote = remotes.get(to);
        if (remote != null) return remote.sendSnapshot(header, body);
        body.close();
        return CompletableFuture.failedFuture(
                new TransportException(
                        "no way to peer %x; it is not a member".formatted(to), null));
    }

    @Override
    public OptionalLong connectedSince(long memberId) {
        return remote(memberId).map(Remote::connectedSince).orElse(OptionalLong.empty());
    }

    @Override
    public List<InetSocketAddress> addresses() {
        return listeners.addresses();
    }

    @Override
    public void close() {
        closed = true;
        listeners.close();
        remotes.keySet().forEach(this::remove);
        incoming.forEach(Incoming::close);
        local.deadlines().close();
        local.handler().close();
    }
}
