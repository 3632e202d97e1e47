package io.quorate.api.http.server.helidon;

import io.helidon.common.buffers.BufferData;
import io.helidon.common.socket.HelidonSocket;
import io.helidon.common.socket.PeerInfo;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.security.Principal;
import java.security.cert.Certificate;
import java.util.Arrays;
import java.util.Optional;

/**
 * Two streams as the socket that Helidon reads and writes. One thread may read while another
 * writes.
 */
public final class StreamSocket implements HelidonSocket {
    private static final int READ_BUFFER_BYTES = 8192;

    private final InputStream in;
    private final OutputStream out;
    private final byte[] readBuffer = new byte[READ_BUFFER_BYTES];
    private volatile boolean closed;

    public StreamSocket(InputStream in, OutputStream out) {
        this.in = in;
        this.out = out;
    }

    /** The next bytes, or null at the end. */
    @Override
    public byte[] get() {
        try {
            int length = in.read(readBuffer);
            return length < 0 ? null : Arrays.copyOf(readBuffer, length);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Helidon is about to drop it and reads by {@link #get}. */
    @Override
    @SuppressWarnings("removal")
    public int read(BufferData target) {
        byte[] chunk = get();
        if (chunk == null) {
            return -1;
        }
        target.write(chunk);
        return chunk.length;
    }

    @Override
    public void write(BufferData source) {
        try {
            source.writeTo(out);
            out.flush();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Ends the wait of a reader too, where the streams are those of a socket. */
    @Override
    public void close() {
        closed = true;
        try {
            in.close();
            out.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public boolean isConnected() {
        return !closed;
    }

    @Override
    public void idle() {
        // There is nothing to give back while nobody asks.
    }

    @Override
    public PeerInfo remotePeer() {
        return UnknownPeer.PEER;
    }

    @Override
    public PeerInfo localPeer() {
        return UnknownPeer.PEER;
    }

    /** Whether the bytes are encrypted on their way is known to the acceptor alone. */
    @Override
    public boolean isSecure() {
        return false;
    }

    @Override
    public String socketId() {
        return "accepted";
    }

    @Override
    public String childSocketId() {
        return "0x" + Integer.toHexString(System.identityHashCode(this));
    }

    /** The acceptor has looked at the client; nothing here depends on its name. */
    private enum UnknownPeer implements PeerInfo {
        PEER;

        @Override
        public SocketAddress address() {
            return InetSocketAddress.createUnresolved(host(), port());
        }

        @Override
        public String host() {
            return "unknown";
        }

        @Override
        public int port() {
            return 0;
        }

        @Override
        public Optional<Principal> tlsPrincipal() {
            return Optional.empty();
        }

        @Override
        public Optional<Certificate[]> tlsCertificates() {
            return Optional.empty();
        }
    }
}
