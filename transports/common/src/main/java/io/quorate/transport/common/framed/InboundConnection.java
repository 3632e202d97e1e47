package io.quorate.transport.common.framed;

import static java.lang.System.Logger.Level.DEBUG;
import static java.util.Objects.requireNonNull;

import io.quorate.spi.transport.HttpConnection;
import io.quorate.spi.transport.HttpFallback;
import io.quorate.spi.transport.RejectionReason;
import io.quorate.spi.transport.TransportEnv;
import io.quorate.spi.transport.TransportHandler;
import io.quorate.transport.common.InboundSockets.Role;
import io.quorate.transport.common.PeerRejectedException;
import io.quorate.transport.common.PeerTls;
import io.quorate.transport.common.ReceiveLimit;
import io.quorate.transport.common.SocketDeadlines;
import io.quorate.transport.common.TransportSettings;

import org.jspecify.annotations.Nullable;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.SequenceInputStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.stream.Stream;

/** Serves one inbound connection, from protocol detection until it closes. */
final class InboundConnection implements AutoCloseable {
    private static final System.Logger LOG = System.getLogger("io.quorate.transport.common");

    /** The first byte of a TLS handshake. */
    private static final int TLS_HANDSHAKE = 22;

    private static final byte[] HTTP2_PREFIX = "PRI ".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] EMPTY = {};

    private final Socket rawSocket;
    private final boolean secure;
    private final TransportEnv env;
    private final TransportSettings settings;
    private final TransportHandler handler;
    private final SocketDeadlines deadlines;
    private final PipeFactory pipeFactory;
    private final MessageReceiver receiver;
    private final LongFunction<@Nullable PeerLink> links;
    private final long processId;
    private volatile long peerProcessId;
    private volatile long peerId;
    private volatile boolean carriesMessages;

    InboundConnection(
            Socket rawSocket,
            boolean secure,
            TransportEnv env,
            TransportSettings settings,
            TransportHandler handler,
            SocketDeadlines deadlines,
            PipeFactory pipeFactory,
            MessageReceiver receiver,
            LongFunction<@Nullable PeerLink> links,
            long processId) {
        this.processId = processId;
        this.receiver = receiver;
        this.links = links;
        this.pipeFactory = pipeFactory;
        this.rawSocket = rawSocket;
        this.secure = secure;
        this.env = env;
        this.settings = settings;
        this.handler = handler;
        this.deadlines = deadlines;
    }

    /** Returns the peer's member ID, or 0 until the handshake has succeeded. */
    long peerId() {
        return peerId;
    }

    /** Returns whether this is the connection on which a peer sends its messages. */
    boolean carriesMessagesFrom(long memberId) {
        return carriesMessages && peerId == memberId;
    }

    /** Closes the connection if it is from a copy of the given member. */
    void closeIfCopyOf(long memberId) {
        PeerLink link = peerId == memberId ? links.apply(memberId) : null;
        if (link != null && link.isCopy(peerProcessId)) close();
    }

    @Override
    public void close() {
        try {
            rawSocket.close();
        } catch (IOException e) {
            // The socket is unusable either way.
        }
    }

    void run(Consumer<Role> onRole) {
        try (rawSocket) {
            Duration timeout = settings.connectTimeout().multipliedBy(2);
            Optional<Handshake> handshake = Optional.empty();
            FramedConnection connection = null;
            Socket socket;
            byte[] prefix;
            try (var _ = deadlines.closeAfter(rawSocket, timeout)) {
                rawSocket.setTcpNoDelay(true);
                rawSocket.setSoTimeout((int) timeout.toMillis());
                socket = secure ? PeerTls.accept(env, rawSocket, serverProtocols()) : rawSocket;
                prefix = socket.getInputStream().readNBytes(PipeFactory.PREFIX_BYTES);
                if (prefix.length == PipeFactory.PREFIX_BYTES
                        && pipeFactory.matchesPrefix(prefix)) {
                    connection =
                            new FramedConnection(
                                    pipeFactory.accept(
                                            rawSocket,
                                            withPrefix(prefix, socket),
                                            socket.getOutputStream()));
                    handshake = acceptHandshake(connection);
                } else if (isAnotherTransport(prefix)) {
                    rejectAnotherTransport(socket);
                    return;
                }
            }
            if (handshake.isPresent()) {
                onRole.accept(Role.PEER);
                serve(requireNonNull(connection), handshake.get());
            } else if (connection == null) {
                onRole.accept(Role.HTTP_CLIENT);
                serveOtherProtocol(prefix, socket, onRole);
            }
        } catch (IOException e) {
            onFailure(e);
        }
    }

    private static InputStream withPrefix(byte[] prefix, Socket socket) throws IOException {
        return new SequenceInputStream(new ByteArrayInputStream(prefix), socket.getInputStream());
    }

    private void onFailure(IOException e) {
        if (peerId != 0) env.metrics().receiveFailed(peerId);
        if (LOG.isLoggable(DEBUG)) {
            String source =
                    peerId == 0 ? "an unidentified peer" : "peer " + Long.toHexString(peerId);
            LOG.log(
                    DEBUG,
                    "connection of %s from %s ended: %s"
                            .formatted(source, rawSocket.getRemoteSocketAddress(), e.getMessage()));
        }
    }

    /**
     * Returns the ALPN protocols to offer. HTTP/1.1 comes first, because a client that offers it is
     * not a peer but a tool that requests an HTTP endpoint.
     */
    private String[] serverProtocols() {
        List<String> protocols = pipeFactory.applicationProtocols();
        if (protocols.isEmpty()) return new String[0];
        return Stream.concat(Stream.of("http/1.1"), protocols.stream()).toArray(String[]::new);
    }

    /**
     * Leaves the report to the dialing member, which may fall back to another transport. Waits for
     * it to close first, because a connection reset would hide the response.
     */
    private void rejectAnotherTransport(Socket socket) throws IOException {
        socket.getOutputStream().write(pipeFactory.mismatchResponse());
        socket.shutdownOutput();
        socket.getInputStream().transferTo(OutputStream.nullOutputStream());
    }

    private void serveOtherProtocol(byte[] prefix, Socket socket, Consumer<Role> onRole)
            throws IOException {
        if (prefix.length < PipeFactory.PREFIX_BYTES) return;
        Optional<HttpFallback> httpFallback = env.httpFallback();
        if (prefix[0] == TLS_HANDSHAKE) {
            handler.onRejected(
                    0,
                    RejectionReason.OTHER_TRANSPORT,
                    "the client at %s uses TLS, but this member listens without it; use the same scheme (http or https) in all peer URLs"
                            .formatted(rawSocket.getRemoteSocketAddress()));
        } else if (isHttp1Prefix(prefix) && httpFallback.isPresent()) {
            rawSocket.setSoTimeout(0);
            var connection =
                    new HttpConnection(
                            rawSocket,
                            socket,
                            withPrefix(prefix, socket),
                            () -> onRole.accept(Role.PEER));
            httpFallback.get().serve(connection);
        }
    }

    private boolean isAnotherTransport(byte[] prefix) {
        return prefix.length == PipeFactory.PREFIX_BYTES
                && !pipeFactory.matchesPrefix(prefix)
                && prefix[0] != TLS_HANDSHAKE
                && (!isHttp1Prefix(prefix)
                        || FrameCodec.isPrefacePrefix(prefix)
                        || Arrays.equals(prefix, HTTP2_PREFIX));
    }

    private static boolean isHttp1Prefix(byte[] prefix) {
        for (byte b : prefix) {
            if ((b < 'A' || b > 'Z') && b != ' ') return false;
        }
        return true;
    }

    private Optional<Handshake> acceptHandshake(FramedConnection connection) throws IOException {
        FrameCodec codec = connection.codec();
        codec.readPreface();
        FrameCodec.Frame firstFrame = codec.read(FrameCodec.MAX_HANDSHAKE_BYTES);
        if (firstFrame.kind() != FrameCodec.Kind.HELLO) {
            throw new IOException("expected a handshake frame");
        }
        Handshake handshake = Handshake.decode(firstFrame.payload());
        codec.writePreface();
        Optional<PeerRejectedException> rejection = findRejection(handshake);
        if (rejection.isPresent()) {
            codec.write(FrameCodec.Kind.REJECTED, RejectionCodec.encode(rejection.get()));
            codec.flush();
            handler.onRejected(
                    handshake.from().memberId(),
                    rejection.get().reason(),
                    rejection.get().getMessage());
            connection.awaitPeerClose();
            return Optional.empty();
        }
        peerProcessId = handshake.processId();
        peerId = handshake.from().memberId();
        carriesMessages = handshake.type() == Handshake.ConnectionType.MESSAGES;
        codec.write(FrameCodec.Kind.WELCOME, Handshake.encodeWelcome(processId));
        codec.flush();
        return Optional.of(handshake);
    }

    private Optional<PeerRejectedException> findRejection(Handshake handshake) {
        if (handshake.clusterId() != env.clusterId()) {
            return rejectionOf(
                    RejectionReason.CLUSTER_ID_MISMATCH,
                    "member %x belongs to cluster %x, but member %x to cluster %x; check the peer URLs and --initial-cluster-token of both, whether one has the data directory of another cluster, and whether both were restored from the same snapshot with the same --bump-revision"
                            .formatted(
                                    handshake.from().memberId(),
                                    handshake.clusterId(),
                                    env.self().memberId(),
                                    env.clusterId()));
        }
        if (!majorVersion(handshake.version()).equals(majorVersion(env.version()))) {
            return rejectionOf(
                    RejectionReason.INCOMPATIBLE_VERSION,
                    "member %x runs release %s, which is incompatible with release %s of member %x; run the same major version on all members"
                            .formatted(
                                    handshake.from().memberId(),
                                    handshake.version(),
                                    env.version(),
                                    env.self().memberId()));
        }
        PeerLink link = links.apply(handshake.from().memberId());
        if (link != null && link.isCopy(handshake.processId())) {
            String explanation =
                    "refused a second process of member %x, which runs at %s; the second connects from %s, and advertises %s; stop it if it is a copy, or update its peer URL if it has moved"
                            .formatted(
                                    handshake.from().memberId(),
                                    link.peer().urls(),
                                    rawSocket.getInetAddress(),
                                    handshake.from().urls());
            link.warnAboutCopy(explanation);
            return rejectionOf(RejectionReason.MEMBER_ID_MISMATCH, explanation);
        }
        // Before the receiver is checked, so that the member learns of a cluster that has replaced
        // it.
        Optional<RejectionReason> rejection = handler.admit(handshake.from());
        if (rejection.isPresent()) {
            return rejectionOf(
                    rejection.get(),
                    "member %x rejected member %x: %s"
                            .formatted(
                                    env.self().memberId(),
                                    handshake.from().memberId(),
                                    rejection.get()));
        }
        if (handshake.to() != env.self().memberId()) {
            return rejectionOf(
                    RejectionReason.MEMBER_ID_MISMATCH,
                    "member %x expects member %x at this address, but found member %x; check the peer URLs of both in the member list"
                            .formatted(
                                    handshake.from().memberId(),
                                    handshake.to(),
                                    env.self().memberId()));
        }
        return Optional.empty();
    }

    private static Optional<PeerRejectedException> rejectionOf(
            RejectionReason reason, String explanation) {
        return Optional.of(new PeerRejectedException(reason, explanation));
    }

    private static String majorVersion(String version) {
        int dot = version.indexOf('.');
        return dot < 0 ? version : version.substring(0, dot);
    }

    private void serve(FramedConnection connection, Handshake handshake) throws IOException {
        // After the handshake, or two members that start together would wait for each other.
        PeerLink link = links.apply(peerId);
        if (link != null) {
            link.awaitFirstDial();
            if (link.isCopy(peerProcessId)) return;
        }
        connection.setReadTimeout((int) settings.idleTimeout().toMillis());
        switch (handshake.type()) {
            case MESSAGES -> receiver.receive(peerId, connection);
            case SNAPSHOT -> {
                try (var reservation = receiver.limit().newReservation(connection::close)) {
                    serveSnapshot(connection, reservation);
                }
            }
            case REVERSE -> {
                if (link != null) link.serveReverse(connection);
            }
        }
    }

    private void serveSnapshot(FramedConnection connection, ReceiveLimit.Reservation reservation)
            throws IOException {
        FrameCodec.Frame firstFrame = connection.codec().read(reservation);
        if (firstFrame.kind() != FrameCodec.Kind.SNAPSHOT_HEADER) {
            throw new IOException("no snapshot header");
        }
        SnapshotInputStream body =
                new SnapshotInputStream(connection, bytes -> env.metrics().received(peerId, bytes));
        // Send keep-alives, so that the sender does not mistake a slow install for a dead peer.
        Duration interval = settings.pingInterval();
        try (var _ = deadlines.scheduleAtFixedRate(interval, () -> sendKeepAlive(connection))) {
            handler.onSnapshot(peerId, firstFrame.payload(), body);
            if (!body.atEnd()) throw new IOException("the snapshot was not read to its end");
        } catch (IOException | RuntimeException e) {
            String reason = String.valueOf(e.getMessage());
            connection.send(
                    FrameCodec.Kind.SNAPSHOT_REJECTED, reason.getBytes(StandardCharsets.UTF_8));
            connection.awaitPeerClose();
            throw e instanceof IOException ioException ? ioException : new IOException(e);
        }
        connection.send(FrameCodec.Kind.SNAPSHOT_ACCEPTED, EMPTY);
        connection.awaitPeerClose();
    }

    private static void sendKeepAlive(FramedConnection connection) {
        try {
            connection.send(FrameCodec.Kind.PONG, EMPTY);
        } catch (IOException e) {
            connection.close();
        }
    }
}
