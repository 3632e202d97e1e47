package io.quorate.transport.rafthttp;

import static java.lang.System.Logger.Level.WARNING;
import static java.net.HttpURLConnection.HTTP_BAD_METHOD;
import static java.net.HttpURLConnection.HTTP_BAD_REQUEST;
import static java.net.HttpURLConnection.HTTP_FORBIDDEN;
import static java.net.HttpURLConnection.HTTP_GONE;
import static java.net.HttpURLConnection.HTTP_INTERNAL_ERROR;
import static java.net.HttpURLConnection.HTTP_NOT_FOUND;
import static java.net.HttpURLConnection.HTTP_NO_CONTENT;
import static java.net.HttpURLConnection.HTTP_OK;
import static java.net.HttpURLConnection.HTTP_PRECON_FAILED;
import static java.net.HttpURLConnection.HTTP_UNAVAILABLE;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.spi.transport.HttpFallback;
import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.RejectionReason;
import io.quorate.transport.common.InboundSockets.Role;
import io.quorate.transport.common.PeerRejectedException;
import io.quorate.transport.common.SocketDeadlines;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ProtocolException;
import java.net.Socket;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Serves one inbound connection. Requests under {@code /raft} are handled here. The first other
 * request hands the connection to the server's HTTP endpoints permanently, which works because etcd
 * uses separate connections for Raft and for those endpoints.
 */
final class InboundHttpConnection {
    private static final System.Logger LOG = System.getLogger("io.quorate.transport.rafthttp");
    private static final Pattern REQUEST_LINE = Pattern.compile("([A-Z]+) (\\S+) HTTP/1\\.[01]");
    private static final String STREAM_PREFIX = "/raft/stream/";

    private final TransportContext context;
    private final Socket rawSocket;
    private final Socket socket;
    private final PeerConnection connection;
    private final LongFunction<Optional<RemotePeer>> peerLookup;
    private final Consumer<Role> onRole;

    InboundHttpConnection(
            TransportContext context,
            Socket rawSocket,
            Socket socket,
            PeerConnection connection,
            LongFunction<Optional<RemotePeer>> peerLookup,
            Consumer<Role> onRole) {
        this.context = context;
        this.rawSocket = rawSocket;
        this.socket = socket;
        this.connection = connection;
        this.peerLookup = peerLookup;
        this.onRole = onRole;
    }

    /** Serves requests until the connection ends. The caller closes it. */
    void serve() throws IOException {
        try {
            while (serveRequest()) {}
        } catch (ProtocolException e) {
            // Omit the cluster headers, because the client may not be a member.
            respondAndClose(
                    HttpMessageHead.response(HTTP_BAD_REQUEST), String.valueOf(e.getMessage()));
        }
    }

    /** Serves one request, and returns whether the connection can be reused. */
    private boolean serveRequest() throws IOException {
        Matcher requestLine;
        Optional<HttpMessageHead> raftRequest;
        try (var _ = startDeadline()) {
            requestLine = peekRequestLine();
            raftRequest =
                    isRaftPath(requestLine.group(2))
                            ? Optional.of(HttpMessageHead.read(connection.in()))
                            : Optional.empty();
        }
        onRole.accept(Role.HTTP_CLIENT);
        if (raftRequest.isEmpty()) return delegateToFallback();
        HttpMessageHead request = raftRequest.get();
        try {
            return serveRaftRequest(requestLine.group(1), requestLine.group(2), request)
                    && !request.header("Connection").equalsIgnoreCase("close");
        } catch (PeerRejectedException e) {
            context.handler().onRejected(PeerHeaders.senderId(request), e.reason(), e.getMessage());
            return respondWithRejection(e.reason(), requestLine.group(2));
        }
    }

    private Matcher peekRequestLine() throws IOException {
        InputStream in = connection.in();
        in.mark(HttpMessageHead.MAX_LINE_BYTES);
        Matcher requestLine;
        try {
            requestLine = REQUEST_LINE.matcher(HttpMessageHead.readLine(in));
        } catch (ProtocolException e) {
            InetAddress address = rawSocket.getInetAddress();
            String client = address == null ? "an unknown address" : address.getHostAddress();
            context.handler()
                    .onRejected(
                            0,
                            RejectionReason.OTHER_TRANSPORT,
                            "the client at " + client + " sent " + e.getMessage());
            throw e;
        }
        // Not reported: a member with another transport tries its own protocol first.
        if (!requestLine.matches()) throw new ProtocolException("not an HTTP/1.1 request");
        in.reset();
        return requestLine;
    }

    private static boolean isRaftPath(String path) {
        return switch (path) {
            case Pipeline.MESSAGE_PATH, Pipeline.PROBE_PATH, SnapshotUpload.PATH -> true;
            default -> path.startsWith(STREAM_PREFIX);
        };
    }

    private boolean delegateToFallback() throws IOException {
        Optional<HttpFallback> fallback = context.env().httpFallback();
        if (fallback.isPresent()) {
            connection.disableReadTimeout();
            fallback.get().serve(connection.in(), socket.getOutputStream());
        }
        return false;
    }

    private boolean serveRaftRequest(String method, String path, HttpMessageHead request)
            throws IOException {
        // Reject browsers. With DNS rebinding, a web page can forge a member's headers, but it
        // cannot omit these two.
        if (!request.header("Origin").isEmpty() || !request.header("Accept-Language").isEmpty()) {
            return respondAndClose(
                    HttpMessageHead.response(HTTP_BAD_REQUEST),
                    "peer URLs do not serve browsers; use a client URL");
        }
        boolean requiresPost =
                path.equals(Pipeline.MESSAGE_PATH) || path.equals(SnapshotUpload.PATH);
        String allowedMethod = requiresPost ? "POST" : "GET";
        if (!method.equals(allowedMethod)) {
            return respondAndClose(
                    HttpMessageHead.response(HTTP_BAD_METHOD).withHeader("Allow", allowedMethod),
                    "Method Not Allowed");
        }
        HttpBodyInputStream body = connection.openBody(request);
        return switch (path) {
            case Pipeline.PROBE_PATH -> serveProbe(body);
            case Pipeline.MESSAGE_PATH -> serveMessage(validateSender(request), body);
            case SnapshotUpload.PATH -> serveSnapshot(validateSender(request), body);
            default -> serveStream(validateSender(request), path);
        };
    }

    /**
     * Validates the sender's headers, lets the handler accept or reject it, and returns its member
     * ID.
     */
    private long validateSender(HttpMessageHead request) throws IOException {
        PeerHeaders.requireSameClusterAndMajorVersion(context, request);
        Peer sender = PeerHeaders.parseSender(request);
        Optional<RejectionReason> rejection = context.handler().admit(sender);
        if (rejection.isEmpty()) {
            // Only now, so that the member learns of a cluster that has replaced it.
            PeerHeaders.requireAddressedToThisMember(context, request);
            onRole.accept(Role.PEER);
            return sender.memberId();
        }
        throw new PeerRejectedException(
                rejection.get(),
                "member %x rejected member %x: %s"
                        .formatted(context.localMemberId(), sender.memberId(), rejection.get()));
    }

    private boolean serveProbe(HttpBodyInputStream body) throws IOException {
        respond(
                HttpMessageHead.response(HTTP_OK),
                "{\"OK\":true,\"Now\":\"" + Instant.now() + "\"}");
        return body.read() < 0;
    }

    private boolean serveMessage(long from, HttpBodyInputStream body) throws IOException {
        try (var reservation = context.receiveLimit().newReservation(connection)) {
            context.deliver(from, RaftMessageFraming.readToEnd(body, reservation));
        }
        peerLookup.apply(from).ifPresent(RemotePeer::onPosted);
        return respondNoContent();
    }

    private boolean serveSnapshot(long from, HttpBodyInputStream body) throws IOException {
        try (var reservation = context.receiveLimit().newReservation(connection)) {
            return serveSnapshot(
                    from, RaftMessageFraming.read(new DataInputStream(body), reservation), body);
        }
    }

    private boolean serveSnapshot(long from, byte[] header, HttpBodyInputStream body)
            throws IOException {
        try {
            context.handler().onSnapshot(from, header, body);
            if (body.read() >= 0) throw new IOException("the snapshot was not read to its end");
        } catch (IOException | RuntimeException e) {
            context.metrics().receiveFailed(from);
            // An etcd leader logs only the status code, so log the reason here.
            LOG.log(
                    WARNING,
                    "rejected a snapshot from peer %x: %s".formatted(from, e.getMessage()));
            return respondAndClose(HTTP_INTERNAL_ERROR, String.valueOf(e.getMessage()));
        } finally {
            context.metrics().received(from, body.bytesRead());
        }
        return respondNoContent();
    }

    private boolean serveStream(long from, String path) throws IOException {
        Optional<StreamType> streamType =
                Stream.of(StreamType.values())
                        .filter(type -> type.path(from).equals(path))
                        .findAny();
        if (streamType.isEmpty()) return respondAndClose(HTTP_NOT_FOUND, "invalid path");
        Optional<RemotePeer> remotePeer = peerLookup.apply(from);
        if (remotePeer.isEmpty()) return respondAndClose(HTTP_NOT_FOUND, "error sender not found");
        remotePeer.get().serveStream(streamType.get(), connection);
        return false;
    }

    private boolean respondWithRejection(RejectionReason reason, String path) throws IOException {
        int status =
                switch (reason) {
                    case REMOVED -> path.startsWith(STREAM_PREFIX) ? HTTP_GONE : HTTP_FORBIDDEN;
                    case OTHER_TRANSPORT -> HTTP_UNAVAILABLE;
                    case CLUSTER_ID_MISMATCH, MEMBER_ID_MISMATCH, INCOMPATIBLE_VERSION ->
                            HTTP_PRECON_FAILED;
                };
        return respondAndClose(status, PeerHeaders.rejectionBody(reason));
    }

    private boolean respondNoContent() throws IOException {
        connection.send(PeerHeaders.responseHead(context, HTTP_NO_CONTENT), new byte[0]);
        return true;
    }

    private boolean respondAndClose(int status, String text) throws IOException {
        return respondAndClose(PeerHeaders.responseHead(context, status), text);
    }

    /** Responds and closes the connection, because the request body may be unread. */
    private boolean respondAndClose(HttpMessageHead head, String text) throws IOException {
        try (var _ = startDeadline()) {
            respond(head.withHeader("Connection", "close"), text);
            socket.shutdownOutput();
            connection.awaitPeerClose();
        }
        return false;
    }

    private void respond(HttpMessageHead head, String text) throws IOException {
        connection.send(
                head.withHeader("Content-Type", "text/plain; charset=utf-8"),
                (text + "\n").getBytes(UTF_8));
    }

    private SocketDeadlines.Handle startDeadline() {
        return context.deadlines().closeAfter(rawSocket, context.settings().idleTimeout());
    }
}
