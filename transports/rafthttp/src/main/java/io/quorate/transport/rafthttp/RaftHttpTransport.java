package io.quorate.transport.rafthttp;

import static java.lang.System.Logger.Level.DEBUG;

import io.quorate.spi.transport.HttpConnection;
import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.SnapshotBody;
import io.quorate.spi.transport.Transport;
import io.quorate.spi.transport.TransportEnv;
import io.quorate.spi.transport.TransportException;
import io.quorate.spi.transport.TransportHandler;
import io.quorate.transport.common.GuardedHandler;
import io.quorate.transport.common.InboundSockets;
import io.quorate.transport.common.InboundSockets.Role;
import io.quorate.transport.common.PeerListeners;
import io.quorate.transport.common.PeerTls;
import io.quorate.transport.common.SocketDeadlines;
import io.quorate.transport.common.TransportSettings;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * A transport that speaks etcd's HTTP/1.1 peer protocol. Unlike in the other transports, the
 * receiver of messages dials: it sends a GET, and the response is an endless stream.
 *
 * <pre>
 * request                      payload                   client          server
 *
 * GET  /raft/stream/msgapp/ID  appends to the client     StreamReader    StreamWriter
 * GET  /raft/stream/message/ID all other messages        StreamReader    StreamWriter
 * POST /raft                   one message, if no stream Pipeline        InboundHttpConnection
 * GET  /raft/probing           the server's time         Pipeline        InboundHttpConnection
 * POST /raft/snapshot          a message and a database  SnapshotUpload  InboundHttpConnection
 * </pre>
 */
final class RaftHttpTransport implements Transport {
    private static final System.Logger LOG = System.getLogger("io.quorate.transport.rafthttp");

    private final TransportContext context;
    private final PeerListeners listeners;
    private final Map<Long, RemotePeer> remotePeers = new ConcurrentHashMap<>();
    private final InboundSockets inboundSockets;
    private volatile boolean closed;

    RaftHttpTransport(TransportEnv env, TransportHandler handler) {
        TransportSettings settings = TransportSettings.of(env.settings(), env);
        this.inboundSockets = new InboundSockets(settings.maxIncoming());
        this.listeners = new PeerListeners(env, settings);
        this.context =
                new TransportContext(
                        env,
                        settings,
                        new GuardedHandler(handler),
                        new SocketDeadlines(),
                        settings.receiveLimit(env));
        listeners.accept((socket, secure) ->
                inboundSockets.serve(socket, onRole -> accept(socket, secure, onRole)));
    }

    private void accept(Socket rawSocket, boolean secure, Consumer<Role> onRole) {
        Duration timeout = context.settings().connectTimeout().multipliedBy(2);
        try (rawSocket) {
            Socket socket;
            try (var _ = context.deadlines().closeAfter(rawSocket, timeout)) {
                rawSocket.setTcpNoDelay(true);
                socket = secure ? PeerTls.accept(context.env(), rawSocket) : rawSocket;
            }
            serve(rawSocket, socket, socket.getInputStream(), onRole);
        } catch (IOException e) {
            LOG.log(
                    DEBUG,
                    () -> "connection from " + rawSocket.getRemoteSocketAddress() + " ended: " + e);
        }
    }

    @Override
    public void serve(HttpConnection connection) throws IOException {
        serve(
                connection.rawSocket(),
                connection.socket(),
                connection.in(),
                role -> {
                    if (role == Role.PEER) connection.onPeerAdmitted().run();
                });
    }

    private void serve(Socket rawSocket, Socket socket, InputStream in, Consumer<Role> onRole)
            throws IOException {
        try (var connection = new PeerConnection(context, rawSocket, socket, in)) {
            new InboundHttpConnection(
                            context, rawSocket, socket, connection, this::findRemotePeer, onRole)
                    .serve();
        }
    }

    private Optional<RemotePeer> findRemotePeer(long memberId) {
        return Optional.ofNullable(remotePeers.get(memberId));
    }

    @Override
    public void putPeer(Peer peer) {
        remotePeers.compute(
                peer.memberId(),
                (id, oldPeer) -> {
                    if (oldPeer != null && oldPeer.peer().equals(peer)) return oldPeer;
                    if (oldPeer != null) oldPeer.close();
                    return closed ? null : new RemotePeer(context, peer);
                });
        if (closed) removePeer(peer.memberId());
    }

    @Override
    public void removePeer(long memberId) {
        RemotePeer remotePeer = remotePeers.remove(memberId);
        if (remotePeer != null) remotePeer.close();
    }

    @Override
    public void send(long to, byte[] message) {
        RemotePeer remotePeer = remotePeers.get(to);
        if (remotePeer != null) remotePeer.send(message);
    }

    @Override
    public CompletableFuture<Void> sendSnapshot(long to, byte[] header, SnapshotBody body) {
        RemotePeer remotePeer = remotePeers.get(to);
        if (remotePeer != null) return remotePeer.sendSnapshot(header, body);
        body.close();
        return CompletableFuture.failedFuture(
                new TransportException(
                        "cannot reach peer %x: it is not a member".formatted(to), null));
    }

    @Override
    public OptionalLong connectedSince(long memberId) {
        return findRemotePeer(memberId)
                .map(RemotePeer::connectedSince)
                .orElse(OptionalLong.empty());
    }

    @Override
    public List<InetSocketAddress> addresses() {
        return listeners.addresses();
    }

    @Override
    public void close() {
        closed = true;
        listeners.close();
        remotePeers.keySet().forEach(this::removePeer);
        inboundSockets.close();
        context.deadlines().close();
        context.handler().close();
    }
}
