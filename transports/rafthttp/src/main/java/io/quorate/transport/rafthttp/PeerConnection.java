package io.quorate.transport.rafthttp;

import static java.net.HttpURLConnection.HTTP_NO_CONTENT;

import io.quorate.api.common.HostLookup;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.tls.ChannelSocket;
import io.quorate.transport.common.PeerTls;
import io.quorate.transport.common.SocketDeadlines;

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

/**
 * A buffered connection to or from a peer. A read or write that makes no progress for the idle
 * timeout fails. One thread may read and one may write; any thread may close it.
 */
final class PeerConnection implements Closeable {
    static final int BUFFER_BYTES = 32 << 10;

    private final Socket rawSocket;
    private final Socket socket;
    private final InputStream in;
    private final OutputStream out;
    private final SocketDeadlines.Handle watchdog;

    /** Incremented before and after each write, so it is odd while one is in progress. */
    private final AtomicLong writeSteps = new AtomicLong();

    private volatile long lastSeenWriteSteps;

    /**
     * Wraps a connected socket.
     *
     * @param socket the TLS socket, or {@code rawSocket} if there is no TLS
     * @param input the input of {@code socket}, starting at its first byte
     */
    PeerConnection(TransportContext context, Socket rawSocket, Socket socket, InputStream input)
            throws IOException {
        Duration idleTimeout = context.settings().idleTimeout();
        rawSocket.setSoTimeout((int) idleTimeout.toMillis());
        this.rawSocket = rawSocket;
        this.socket = socket;
        this.in = new BufferedInputStream(input, BUFFER_BYTES);
        this.out =
                new BufferedOutputStream(
                        new ProgressTrackingOutputStream(socket.getOutputStream()), BUFFER_BYTES);
        this.watchdog =
                context.deadlines().scheduleAtFixedRate(idleTimeout, this::closeIfWriteStalled);
    }

    /** Tries each address of the host, because the peer may listen on only one. */
    static PeerConnection dial(TransportContext context, MemberUrl url) throws IOException {
        int timeoutMillis = (int) context.settings().connectTimeout().toMillis();
        if (url.isUnixSocket()) {
            return handshake(context, url, ChannelSocket.connect(url.socketPath(), timeoutMillis));
        }
        IOException firstFailure = null;
        for (InetAddress address : HostLookup.addresses(url.host())) {
            Socket rawSocket = new Socket();
            try {
                rawSocket.connect(new InetSocketAddress(address, url.port()), timeoutMillis);
                return handshake(context, url, rawSocket);
            } catch (SocketException | SocketTimeoutException e) {
                rawSocket.close();
                if (firstFailure == null) firstFailure = e;
            }
        }
        throw firstFailure;
    }

    private static PeerConnection handshake(
            TransportContext context, MemberUrl url, Socket rawSocket) throws IOException {
        Duration timeout = context.settings().connectTimeout().multipliedBy(2);
        try (var _ = context.deadlines().closeAfter(rawSocket, timeout)) {
            rawSocket.setTcpNoDelay(true);
            Socket socket = PeerTls.connect(context.env(), rawSocket, url, List.of());
            return new PeerConnection(context, rawSocket, socket, socket.getInputStream());
        } catch (IOException | RuntimeException e) {
            rawSocket.close();
            throw e;
        }
    }

    InputStream in() {
        return in;
    }

    OutputStream out() {
        return out;
    }

    /** Sends a message with a body of known length. */
    void send(HttpMessageHead head, byte[] body) throws IOException {
        out.write(
                (head.status() == HTTP_NO_CONTENT
                                ? head
                                : head.withHeader("Content-Length", body.length))
                        .encode());
        out.write(body);
        out.flush();
    }

    /** Sends a request and reads the head of the response. */
    HttpMessageHead exchange(HttpMessageHead request, byte[] body) throws IOException {
        try {
            send(request, body);
            return HttpMessageHead.read(in);
        } catch (IOException e) {
            throw PeerTls.explainFailure(socket, e);
        }
    }

    HttpBodyInputStream openBody(HttpMessageHead head) throws IOException {
        return new HttpBodyInputStream(head, in);
    }

    /** Disables the read timeout and relies on TCP keep-alive instead. */
    void disableReadTimeout() throws IOException {
        rawSocket.setKeepAlive(true);
        rawSocket.setSoTimeout(0);
    }

    /** Lets writes block until the connection is closed. */
    void disableWriteTimeout() {
        watchdog.close();
    }

    /**
     * Discards input until the peer closes the connection. Closing first could reset it and discard
     * the last response.
     */
    void awaitPeerClose() {
        try {
            in.transferTo(OutputStream.nullOutputStream());
        } catch (IOException e) {
            // A reset also means that the peer has closed.
        }
    }

    private void closeIfWriteStalled() {
        long currentWriteSteps = writeSteps.get();
        if (currentWriteSteps % 2 == 1 && currentWriteSteps == lastSeenWriteSteps) close();
        lastSeenWriteSteps = currentWriteSteps;
    }

    @Override
    public void close() {
        watchdog.close();
        closeQuietly(rawSocket);
    }

    static void closeQuietly(Socket socket) {
        try {
            socket.close();
        } catch (IOException e) {
            // The socket is unusable either way.
        }
    }

    /** Writes in chunks, so that a large message on a slow link shows progress. */
    private final class ProgressTrackingOutputStream extends FilterOutputStream {
        ProgressTrackingOutputStream(OutputStream socket) {
            super(socket);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            for (int written = 0; written < length; written += BUFFER_BYTES) {
                writeSteps.incrementAndGet();
                super.out.write(bytes, offset + written, Math.min(BUFFER_BYTES, length - written));
                writeSteps.incrementAndGet();
            }
        }
    }
}
