package io.quorate.api.http.server.helidon;

import io.helidon.common.buffers.BufferData;
import io.helidon.common.socket.HelidonSocket;
import io.helidon.common.socket.PeerInfo;

import org.jspecify.annotations.Nullable;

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

/** Adapts a pair of streams to a Helidon socket. One thread may read while another writes. */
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

    /** Returns the next bytes, or null at end of stream. */
    @Override
    public byte @Nullable [] get() {
        try {
            int length = in.read(readBuffer);
            return length < 0 ? null : Arrays.copyOf(readBuffer, length);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Deprecated for removal in Helidon, which reads through {@link #get}. */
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

    /** Closes both streams. If they belong to a socket, this also unblocks a reader. */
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
        // There are no resources to release while idle.
    }

    @Override
    public PeerInfo remotePeer() {
        return UnknownPeer.PEER;
    }

    @Override
    public PeerInfo localPeer() {
        return UnknownPeer.PEER;
    }

    /** Returns false, because only the acceptor knows whether the connection is encrypted. */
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

    /**
     * A placeholder. The acceptor has authenticated the client, and nothing here depends on its
     * identity.
     */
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
