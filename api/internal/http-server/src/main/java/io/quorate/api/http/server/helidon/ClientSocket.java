package io.quorate.api.http.server.helidon;

import io.helidon.common.buffers.BufferData;
import io.helidon.common.socket.HelidonSocket;
import io.helidon.common.socket.PeerInfo;
import io.quorate.api.common.FairYield;
import io.quorate.api.http.memory.ConnectionMemory;
import io.quorate.api.http.memory.StallDetector;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.security.Principal;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

import javax.net.ssl.SSLEngine;

/**
 * An accepted connection, with or without TLS, that holds 512 bytes of buffer while it is idle.
 * Helidon's sockets hold 16 KiB, and another 80 KiB with TLS.
 *
 * <p>One thread may read while another writes. Any thread may close the socket, also while a write
 * is blocked.
 */
public final class ClientSocket implements HelidonSocket {
    private static final int IDLE_READ_BYTES = 512;
    private static final int MAX_READ_BYTES = 32 << 10;

    /** Bounds the JDK's temporary direct buffers, of which it caches one for each thread. */
    private static final int MAX_WRITE_BYTES = 128 << 10;

    /** The size up to which the parts of a Helidon buffer are copied into a single write. */
    private static final int MAX_GATHERED_BYTES = 8 << 10;

    /** The processing time after which the reader starts to check whether it will block. */
    private static final long BACKLOG_CHECK_NANOS = 500_000;

    private static final long MAX_INTERVAL_NANOS = 1_000_000;
    private static final long TIME_SLICE_NANOS = 5_000_000;

    private static final AtomicLong NEXT_ID = new AtomicLong();

    private final long id = NEXT_ID.incrementAndGet();
    private final SocketChannel channel;
    private final ConnectionMemory memory;
    private final SocketAddress remoteAddress;
    private final SocketAddress localAddress;

    // Unlike the channel's own methods, its streams hold no direct buffer while they are blocked.
    private final InputStream in;
    private final OutputStream out;

    private final AtomicLong bytesRead = new AtomicLong();
    private final AtomicLong bytesWritten = new AtomicLong();
    private volatile boolean writing;
    private volatile boolean draining;
    private volatile @Nullable SslEngineDriver tls;
    private volatile LongSupplier heldInputBytes = () -> 0;

    // Confined to the reader thread.
    private final byte[] idleBuffer = new byte[IDLE_READ_BYTES];
    private byte @Nullable [] unreadBytes;
    private boolean peeked;
    private long lastReadNanos = System.nanoTime();
    private long processingNanos;

    // Confined to checkStalled().
    private final StallDetector readStall = new StallDetector();
    private final StallDetector writeStall = new StallDetector();

    /** Wraps a connected channel in blocking mode, and takes ownership of it. */
    public ClientSocket(SocketChannel channel, ConnectionMemory memory) throws IOException {
        this.memory = memory;
        this.channel = channel;
        this.remoteAddress = channel.getRemoteAddress();
        this.localAddress = channel.getLocalAddress();
        this.in = Channels.newInputStream(channel);
        this.out = Channels.newOutputStream(channel);
    }

    /** Returns the account to which the connection's buffers and requests are charged. */
    public ConnectionMemory memory() {
        return memory;
    }

    /**
     * Enables TLS. The handshake runs within the next read.
     *
     * @param essential whether the buffers may use the server's reserve
     */
    public void startTls(SSLEngine engine, boolean essential) {
        tls = new SslEngineDriver(this, engine, essential);
    }

    /**
     * Returns the first byte of the connection without consuming it, or -1 at end of stream. May be
     * called once, before {@link #startTls} and any read.
     */
    public int peek() {
        try {
            peeked = in.read(idleBuffer, 0, 1) == 1;
            return peeked ? Byte.toUnsignedInt(idleBuffer[0]) : -1;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Makes the next read return the given bytes. */
    public void unread(byte[] bytes) {
        unreadBytes = bytes;
    }

    /** Returns the next bytes, or null at end of stream. */
    @Override
    public byte @Nullable [] get() {
        if (unreadBytes != null) {
            byte[] bytes = unreadBytes;
            unreadBytes = null;
            return bytes;
        }
        SslEngineDriver tlsLayer = tls;
        try {
            return tlsLayer == null ? readFromChannel() : tlsLayer.read();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Blocks on the small buffer, and then adds whatever else has arrived. */
    byte @Nullable [] readFromChannel() throws IOException {
        yieldIfBacklogged();
        int count = peeked ? 1 : in.read(idleBuffer);
        lastReadNanos = System.nanoTime();
        peeked = false;
        if (count < 0) return null;
        int more = count < IDLE_READ_BYTES ? 0 : Math.min(in.available(), MAX_READ_BYTES - count);
        byte[] bytes = Arrays.copyOf(idleBuffer, count + more);
        if (in.readNBytes(bytes, count, more) < more) return null;
        bytesRead.addAndGet(bytes.length);
        memory.recordReceived(bytes.length);
        return bytes;
    }

    /**
     * Gives up the carrier if the client sends so fast that reads do not block. Only the time
     * between reads counts, so a connection that keeps up with its client does not yield.
     */
    private void yieldIfBacklogged() throws IOException {
        // The thread may also have been blocked, so one long interval does not end a slice.
        processingNanos += Math.min(System.nanoTime() - lastReadNanos, MAX_INTERVAL_NANOS);
        if (processingNanos < BACKLOG_CHECK_NANOS) return;
        if (in.available() == 0) {
            processingNanos = 0;
        } else if (processingNanos >= TIME_SLICE_NANOS) {
            processingNanos = 0;
            FairYield.yieldCarrier();
        }
    }

    /** Deprecated for removal in Helidon, which reads through {@link #get}. */
    @Override
    @SuppressWarnings("removal")
    public int read(BufferData target) {
        throw new UnsupportedOperationException("use get()");
    }

    @Override
    public void write(BufferData source) {
        try {
            if (source.available() <= MAX_GATHERED_BYTES) {
                byte[] bytes = source.readBytes();
                write(bytes, 0, bytes.length);
                return;
            }
            byte[] bytes = new byte[MAX_GATHERED_BYTES];
            while (source.available() > 0) write(bytes, 0, source.read(bytes));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Writes all the given bytes. */
    public void write(byte[] bytes, int offset, int length) throws IOException {
        SslEngineDriver tlsLayer = tls;
        if (tlsLayer == null) {
            writeToChannel(bytes, offset, length);
        } else {
            tlsLayer.write(bytes, offset, length);
        }
    }

    void writeToChannel(byte[] bytes, int offset, int length) throws IOException {
        writing = true;
        try {
            for (int written = 0; written < length; ) {
                int count = Math.min(length - written, MAX_WRITE_BYTES);
                out.write(bytes, offset + written, count);
                bytesWritten.addAndGet(count);
                written += count;
            }
        } finally {
            writing = false;
        }
    }

    /**
     * Tells {@link #checkStalled} how much memory the protocol holds until the client sends more.
     *
     * @param bytes called on any thread; must not block
     */
    public void setHeldInputBytes(LongSupplier bytes) {
        heldInputBytes = bytes;
    }

    /**
     * Returns whether the client has stopped reading, or has stopped sending in the middle of a
     * unit that is buffered. Called once per {@link StallDetector#CHECK_INTERVAL}.
     */
    public boolean checkStalled(boolean contended) {
        SslEngineDriver tlsLayer = tls;
        long heldBytes = heldInputBytes.getAsLong() + (tlsLayer == null ? 0 : tlsLayer.heldBytes());
        return readStall.check(heldBytes, bytesRead.get(), contended)
                || writeStall.check(writing ? 1 : 0, bytesWritten.get(), contended);
    }

    /** Returns the client's certificates, once the handshake has verified them. Does not block. */
    public Optional<Certificate[]> verifiedChain() {
        return Optional.ofNullable(tls).map(SslEngineDriver::verifiedChain);
    }

    /** Sends a TLS alert unless a write is in progress, and closes the socket. Idempotent. */
    @Override
    public void close() {
        try {
            closeOutput();
        } finally {
            abort();
        }
    }

    /** Like {@link #close}, but the socket can still be read. */
    void closeOutput() {
        SslEngineDriver tlsLayer = tls;
        try {
            if (tlsLayer != null) tlsLayer.sendCloseAlert();
            channel.shutdownOutput();
        } catch (IOException e) {
            // The client has already closed the connection.
        }
    }

    /** Records that the listener is shutting down. */
    public void markDraining() {
        draining = true;
    }

    /** Returns whether the listener is shutting down, so that the client should not reuse this. */
    public boolean isDraining() {
        return draining;
    }

    /** Releases the charge for TLS, once no handshake step or handler retains this socket. */
    public void releaseMemory() {
        SslEngineDriver tlsLayer = tls;
        if (tlsLayer != null) tlsLayer.releaseMemory();
    }

    /** Closes the socket without writing to it, and unblocks its threads. Idempotent. */
    public void abort() {
        try {
            channel.close();
        } catch (IOException e) {
            // The channel is unusable either way.
        }
    }

    @Override
    public boolean isConnected() {
        return channel.isOpen();
    }

    @Override
    public void idle() {
        // There are no resources to release while idle.
    }

    @Override
    public boolean isSecure() {
        return tls != null;
    }

    @Override
    public boolean protocolNegotiated() {
        return !protocol().isEmpty();
    }

    /** Returns the protocol that ALPN negotiated, or an empty string. */
    @Override
    public String protocol() {
        SslEngineDriver tlsLayer = tls;
        return tlsLayer == null ? "" : tlsLayer.applicationProtocol();
    }

    @Override
    public PeerInfo remotePeer() {
        return new Peer(
                remoteAddress, () -> Optional.ofNullable(tls).map(SslEngineDriver::peerChain));
    }

    @Override
    public PeerInfo localPeer() {
        return new Peer(
                localAddress, () -> Optional.ofNullable(tls).map(SslEngineDriver::localChain));
    }

    @Override
    public String socketId() {
        return "listener";
    }

    @Override
    public String childSocketId() {
        return Long.toString(id);
    }

    private record Peer(SocketAddress address, Supplier<Optional<Certificate[]>> chain)
            implements PeerInfo {
        @Override
        public String host() {
            return address instanceof InetSocketAddress inet
                    ? inet.getHostString()
                    : address.toString();
        }

        @Override
        public int port() {
            return address instanceof InetSocketAddress inet ? inet.getPort() : -1;
        }

        @Override
        public Optional<Principal> tlsPrincipal() {
            return tlsCertificates()
                    .map(chain -> ((X509Certificate) chain[0]).getSubjectX500Principal());
        }

        @Override
        public Optional<Certificate[]> tlsCertificates() {
            return chain.get();
        }
    }
}
