package io.quorate.transport.rafthttp;

import static java.net.HttpURLConnection.HTTP_NO_CONTENT;

import io.quorate.api.text.HostLookup;
import io.quorate.api.text.MemberUrl;
import io.quorate.transport.link.Deadlines;
import io.quorate.transport.link.PeerTls;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

import javax.net.ssl.SSLException;

/**
 * A socket to or from a peer, with buffers. A read or a write that gets nowhere for the idle
 * time-out fails. One thread reads, one writes, and any may close it.
 */
final class Connection implements Closeable {
    static final int BUFFER_BYTES = 32 << 10;

    private final Socket raw;
    private final Socket secured;
    private final InputStream in;
    private final OutputStream out;
    private final Deadlines.Handle watch;

    /** Counts beginnings and ends of writes, so it is odd during one. */
    private final AtomicLong steps = new AtomicLong();

    private volatile long stepsSeen;

    /**
     * @param secured the socket above TLS, or {@code raw} once more
     */
    Connection(Local local, Socket raw, Socket secured) throws IOException {
        Duration idle = local.settings().idleTimeout();
        raw.setSoTimeout((int) idle.toMillis());
        this.raw = raw;
        this.secured = secured;
        this.in = new BufferedInputStream(secured.getInputStream(), BUFFER_BYTES);
        this.out = new BufferedOutputStream(new Stepwise(secured.getOutputStream()), BUFFER_BYTES);
        this.watch = local.deadlines().repeating(idle, this::cutIfStuck);
    }

    /** Tries the addresses of the host in turn: a peer may listen at one of them only. */
    static Connection dial(Local local, MemberUrl url) throws IOException {
        IOException first = null;
        for (InetAddress address : HostLookup.addresses(url.host())) {
            try {
                return dial(local, url, address);
            } catch (SocketException | SocketTimeoutException e) {
                if (first == null) first = e;
            }
        }
        throw first;
    }

    private static Connection dial(Local local, MemberUrl url, InetAddress address)
            throws IOException {
        Duration timeout = local.settings().connectTimeout();
        Socket raw = new Socket();
        try (var _ = local.deadlines().closing(raw, timeout.multipliedBy(2))) {
            raw.setTcpNoDelay(true);
            raw.connect(new InetSocketAddress(address, url.port()), (int) timeout.toMillis());
            return new Connection(local, raw, PeerTls.connect(local.env(), raw, url, List.of()));
        } catch (IOException | RuntimeException e) {
            raw.close();
            throw e;
        }
    }

    InputStream in() {
        return in;
    }

    OutputStream out() {
        return out;
    }

    /** Sends a head with a body of known length. */
    void send(Head head, byte[] body) throws IOException {
        out.write(
                (head.status() == HTTP_NO_CONTENT ? head : head.with("Content-Length", body.length))
                        .bytes());
        out.write(body);
        out.flush();
    }

    /** Sends a request, and reads the head of the answer. */
    Head ask(Head request, byte[] body) throws IOException {
        try {
            send(request, body);
            return Head.read(in);
        } catch (SocketException | SSLException e) {
            throw PeerTls.explained(secured, e);
        }
    }

    Body body(Head head) throws IOException {
        return new Body(head, in);
    }

    /** Lets reads wait for as long as TCP finds the other side there. */
    void readPatiently() throws IOException {
        raw.setKeepAlive(true);
        raw.setSoTimeout(0);
    }

    /** Lets writes wait until somebody closes the connection. */
    void writePatiently() {
        watch.close();
    }

    /** Reads until the other side has gone; closing earlier may take back what was said last. */
    void awaitEnd() {
        try {
            in.transferTo(OutputStream.nullOutputStream());
        } catch (IOException e) {
            // That is an end too.
        }
    }

    private void cutIfStuck() {
        long now = steps.get();
        if (now % 2 == 1 && now == stepsSeen) close();
        stepsSeen = now;
    }

    @Override
    public void close() {
        watch.close();
        cut(raw);
    }

    static void cut(Socket socket) {
        try {
            socket.close();
        } catch (IOException e) {
            // It is of no use any more, which is all that was wanted.
        }
    }

    /** Writes piece by piece, so that a large message on a slow link shows progress. */
    private final class Stepwise extends FilterOutputStream {
        Stepwise(OutputStream socket) {
            super(socket);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            for (int done = 0; done < length; done += BUFFER_BYTES) {
                steps.incrementAndGet();
                super.out.write(bytes, offset + done, Math.min(BUFFER_BYTES, length - done));
                steps.incrementAndGet();
            }
        }
    }
}
