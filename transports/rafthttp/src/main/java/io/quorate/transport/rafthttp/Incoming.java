package io.quorate.transport.rafthttp;

import static java.lang.System.Logger.Level.DEBUG;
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
import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.spi.transport.HttpFallback;
import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.Refusal;
import io.quorate.transport.link.Deadlines;
import io.quorate.transport.link.PeerTls;
import io.quorate.transport.link.Refused;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.ProtocolException;
import java.net.Socket;
import java.time.Instant;
import java.util.Optional;
import java.util.function.LongFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * One connection that somebody made to this member. Requests below {@code /raft} are answered here.
 * The first other one takes the connection to the server's pages for good, which suits etcd: it
 * keeps its connections for pages apart from those for raft.
 */
final class Incoming implements Runnable {
    private static final System.Logger LOG = System.getLogger("io.quorate.transport.rafthttp");
    private static final Pattern REQUEST = Pattern.compile("([A-Z]+) (\\S+) HTTP/1\\.[01]");
    private static final String STREAMS = "/raft/stream/";

    private final Local local;
    private final Socket raw;
    private final boolean secure;
    private final LongFunction<Optional<Remote>> remotes;

    // Both belong to the thread that runs this.
    private Socket secured;
    private Connection connection;

    Incoming(Local local, Socket raw, boolean secure, LongFunction<Optional<Remote>> remotes) {
        this.local = local;
        this.raw = raw;
        this.secure = secure;
        this.remotes = remotes;
    }

    /** Any thread. */
    void close() {
        Connection.cut(raw);
    }

    @Override
    public void run() {
        try (raw;
                Connection accepted = accept()) {
            connection = accepted;
            try {
                while (serveRequest()) {}
            } catch (ProtocolException e) {
                // Without the headers of a member: the sender may be none.
                answerLast(Head.answer(HTTP_BAD_REQUEST), e.getMessage());
            }
        } catch (IOException e) {
            LOG.log(
                    DEBUG,
                    () -> "connection from " + raw.getRemoteSocketAddress() + " ended: " + e);
        }
    }

    private Connection accept() throws IOException {
        try (var _ =
                local.deadlines().closing(raw, local.settings().connectTimeout().multipliedBy(2))) {
            raw.setTcpNoDelay(true);
            secured = secure ? PeerTls.accept(local.env(), raw) : raw;
            return new Connection(local, raw, secured);
        }
    }

    /** Whether another request may follow. */
    private boolean serveRequest() throws IOException {
        Matcher line;
        Optional<Head> ofRaft;
        try (var _ = deadline()) {
            line = peekLine();
            ofRaft =
                    isOfRaft(line.group(2))
                            ? Optional.of(Head.read(connection.in()))
                            : Optional.empty();
        }
        if (ofRaft.isEmpty()) return servePages();
        Head request = ofRaft.get();
        try {
            return serve(line.group(1), line.group(2), request)
                    && !request.field("Connection").equalsIgnoreCase("close");
        } catch (Refused e) {
            local.handler().refused(Greeting.senderId(request), e.reason(), e.getMessage());
            return refuse(e.reason(), line.group(2));
        }
    }

    private Matcher peekLine() throws IOException {
        InputStream in = connection.in();
        in.mark(Head.LINE_BYTES_MAX);
        try {
            Matcher line = REQUEST.matcher(Head.readLine(in));
            if (!line.matches()) {
                throw new ProtocolException(
                        "no request of HTTP/1.1; start all members of a cluster with the same --transport");
            }
            in.reset();
            return line;
        } catch (ProtocolException e) {
            local.handler()
                    .refused(
                            0,
                            Refusal.OTHER_TRANSPORT,
                            "this member uses the transport \"rafthttp\", but %s sent %s"
                                    .formatted(
                                            raw.getInetAddress().getHostAddress(), e.getMessage()));
            throw e;
        }
    }

    private static boolean isOfRaft(String path) {
        return switch (path) {
            case Pipeline.MESSAGE_PATH, Pipeline.PROBE_PATH, SnapshotPost.PATH -> true;
            default -> path.startsWith(STREAMS);
        };
    }

    private boolean servePages() throws IOException {
        Optional<HttpFallback> pages = local.env().http();
        if (pages.isPresent()) {
            connection.readPatiently();
            pages.get().serve(connection.in(), secured.getOutputStream());
        }
        return false;
    }

    private boolean serve(String method, String path, Head request) throws IOException {
        // After DNS rebinding a page can set a member's headers, but cannot omit these two.
        if (!request.field("Origin").isEmpty() || !request.field("Accept-Language").isEmpty()) {
            return answerLast(
                    Head.answer(HTTP_BAD_REQUEST),
                    "peer URLs do not serve browsers; use a client URL");
        }
        boolean posted = path.equals(Pipeline.MESSAGE_PATH) || path.equals(SnapshotPost.PATH);
        String allowed = posted ? "POST" : "GET";
        if (!method.equals(allowed)) {
            return answerLast(
                    Head.answer(HTTP_BAD_METHOD).with("Allow", allowed), "Method Not Allowed");
        }
        Body body = connection.body(request);
        return switch (path) {
            case Pipeline.PROBE_PATH -> probe(body);
            case Pipeline.MESSAGE_PATH -> message(admit(request), body);
            case SnapshotPost.PATH -> snapshot(admit(request), body);
            default -> stream(admit(request), path);
        };
    }

    /** The id of the sender, if it is let in. */
    private long admit(Head request) throws IOException {
        Greeting.requireSameCluster(local, request);
        Greeting.requireThisMember(local, request);
        Peer sender = Greeting.sender(request);
        Optional<Refusal> refusal = local.handler().admit(sender);
        if (refusal.isEmpty()) return sender.memberId();
        throw new Refused(
                refusal.get(),
                "member %x does not let member %x in: %s"
                        .formatted(local.id(), sender.memberId(), refusal.get()));
    }

    private boolean probe(Body body) throws IOException {
        answer(Head.answer(HTTP_OK), "{\"OK\":true,\"Now\":\"" + Instant.now() + "\"}");
        return body.read() < 0;
    }

    private boolean message(long from, Body body) throws IOException {
        byte[] message = body.readNBytes(Raftpb.BYTES_MAX);
        if (body.read() >= 0) throw Raftpb.tooLarge();
        local.deliver(from, message);
        return taken();
    }

    private boolean snapshot(long from, Body body) throws IOException {
        byte[] header = Raftpb.read(new DataInputStream(body), Raftpb.BYTES_MAX);
        try {
            local.handler().snapshot(from, header, body);
            if (body.read() >= 0) throw new IOException("it was not read to its end");
        } catch (IOException | RuntimeException e) {
            local.metrics().receiveFailed(from);
            // A leader of etcd logs the status alone, so the reason must stand here.
            LOG.log(
                    WARNING,
                    "a snapshot of peer %x was not taken: %s".formatted(from, e.getMessage()));
            return answerLast(HTTP_INTERNAL_ERROR, String.valueOf(e.getMessage()));
        } finally {
            local.metrics().received(from, body.bytesRead());
        }
        return taken();
    }

    private boolean stream(long from, String path) throws IOException {
        Optional<Lane> lane =
                Stream.of(Lane.values()).filter(one -> one.path(from).equals(path)).findAny();
        if (lane.isEmpty()) return answerLast(HTTP_NOT_FOUND, "invalid path");
        Optional<Remote> remote = remotes.apply(from);
        if (remote.isEmpty()) return answerLast(HTTP_NOT_FOUND, "error sender not found");
        remote.get().stream(lane.get(), connection);
        return false;
    }

    private boolean refuse(Refusal reason, String path) throws IOException {
        int ifRemoved = path.startsWith(STREAMS) ? HTTP_GONE : HTTP_FORBIDDEN;
        int status = reason == Refusal.REMOVED ? ifRemoved : HTTP_PRECON_FAILED;
        return answerLast(status, Greeting.words(reason));
    }

    private boolean taken() throws IOException {
        connection.send(Greeting.answer(local, HTTP_NO_CONTENT), new byte[0]);
        return true;
    }

    private boolean answerLast(int status, String text) throws IOException {
        return answerLast(Greeting.answer(local, status), text);
    }

    /** Answers a request whose body may be unread, so that none can follow. */
    private boolean answerLast(Head head, String text) throws IOException {
        try (var _ = deadline()) {
            answer(head.with("Connection", "close"), text);
            secured.shutdownOutput();
            connection.awaitEnd();
        }
        return false;
    }

    private void answer(Head head, String text) throws IOException {
        connection.send(
                head.with("Content-Type", "text/plain; charset=utf-8"),
                (text + "\n").getBytes(UTF_8));
    }

    private Deadlines.Handle deadline() {
        return local.deadlines().closing(raw, local.settings().idleTimeout());
    }
}
