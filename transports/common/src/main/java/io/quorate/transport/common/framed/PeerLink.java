package io.quorate.transport.common.framed;

import static java.lang.System.Logger.Level.DEBUG;
import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.MemberUrl;
import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.TransportEnv;
import io.quorate.spi.transport.TransportHandler;
import io.quorate.transport.common.MessageQueue;
import io.quorate.transport.common.PeerRejectedException;
import io.quorate.transport.common.PeerUrls;
import io.quorate.transport.common.TransportSettings;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.locks.ReentrantLock;

import javax.net.ssl.SSLException;

/**
 * Sends messages to one peer. It has a queue, a connection and a writer thread.
 *
 * <pre>
 * connecting --handshake--> connected --failure--> disconnected --handshake--> connected
 *      \--failure--> disconnected
 *
 * connecting, connected   messages are queued
 * disconnected            messages are dropped, because they would arrive stale
 * </pre>
 *
 * A second thread reads the responses to pings. If none arrives in time it closes the connection,
 * which also aborts a blocked write.
 *
 * <p>If the queue is empty and the socket is writable, the sender writes small messages directly,
 * because waking the writer thread costs as much as the write. That thread then handles only pings,
 * large messages and slow peers.
 *
 * <p>The writer is a platform thread. A virtual thread that blocks on a socket is woken through a
 * poller and a carrier thread. For a put that is replicated to a follower, that accounts for half
 * of the CPU time and a third of a single client's latency.
 */
final class PeerLink {
    private static final System.Logger LOG = System.getLogger("io.quorate.transport.common");

    /**
     * The size limit for direct writes. Checksumming and encrypting more than this takes the sender
     * longer than waking the writer thread.
     */
    private static final int MAX_DIRECT_WRITE_BYTES = 32 << 10;

    private final Peer peer;
    private final List<MemberUrl> urls;
    private final TransportEnv env;
    private final TransportSettings settings;
    private final TransportHandler handler;
    private final PeerDialer dialer;
    private final MessageQueue queue;

    /**
     * Held from dequeuing to flushing, to preserve the order of messages. Senders use {@code
     * tryLock}, so they never block on it.
     */
    private final ReentrantLock writeLock = new ReentrantLock();

    private volatile @Nullable FramedConnection connection;
    private volatile boolean connected;
    private volatile boolean closed;
    private volatile boolean overflowReported;
    private volatile long connectedSince;

    /** The TLS error that was logged last. Confined to the writer thread. */
    private String lastTlsError = "";

    PeerLink(
            Peer peer,
            TransportEnv env,
            TransportSettings settings,
            TransportHandler handler,
            PeerDialer dialer) {
        this.peer = peer;
        this.urls = PeerUrls.dialableUrls(peer);
        this.env = env;
        this.settings = settings;
        this.handler = handler;
        this.dialer = dialer;
        this.queue = new MessageQueue(settings.queueBytes(), settings.queueMessages());
        Thread.ofPlatform().daemon().name("peer-to-" + peerIdHex()).start(this::run);
    }

    Peer peer() {
        return peer;
    }

    /** Sends messages without blocking; see {@link io.quorate.spi.transport.Transport#sendAll}. */
    void send(List<byte[]> messages) {
        if (!writeDirectly(messages)) messages.forEach(this::enqueue);
    }

    /**
     * Tries to write on the calling thread. Returns true if the messages were written or the
     * connection failed, and false if they must be queued.
     */
    private boolean writeDirectly(List<byte[]> messages) {
        FramedConnection activeConnection = connection;
        long bytes = totalBytes(messages);
        if (activeConnection == null || bytes > MAX_DIRECT_WRITE_BYTES || !writeLock.tryLock()) {
            return false;
        }
        try {
            if (!activeConnection.isWritable() || !queue.isEmpty()) return false;
            for (byte[] message : messages) {
                activeConnection.codec().write(FrameCodec.Kind.MESSAGE, message);
            }
            activeConnection.codec().flush();
            env.metrics().sent(peer.memberId(), bytes);
        } catch (IOException | RuntimeException | Error e) {
            env.metrics().sendFailed(peer.memberId(), messages.size());
            activeConnection.close();
        } finally {
            writeLock.unlock();
        }
        // The writer thread drains the spilled bytes, or reconnects.
        if (!activeConnection.isWritable()) queue.wakeup();
        return true;
    }

    private static long totalBytes(List<byte[]> messages) {
        long bytes = 0;
        for (byte[] message : messages) bytes += message.length;
        return bytes;
    }

    private void enqueue(byte[] message) {
        if (queue.offer(message)) return;
        env.metrics().sendFailed(peer.memberId(), 1);
        // Report once per overflow, not once per message.
        if (connected && !overflowReported) {
            overflowReported = true;
            handler.onUnreachable(peer.memberId());
        }
    }

    OptionalLong connectedSince() {
        return connected ? OptionalLong.of(connectedSince) : OptionalLong.empty();
    }

    /** Closes the link. Its thread exits shortly afterwards. */
    void close() {
        closed = true;
        queue.close();
        FramedConnection activeConnection = connection;
        if (activeConnection != null) activeConnection.close();
    }

    private void run() {
        int consecutiveFailures = 0;
        try {
            while (!closed) {
                boolean wasConnected = runConnection(consecutiveFailures);
                consecutiveFailures = wasConnected ? 1 : consecutiveFailures + 1;
                if (closed) return;
                env.metrics().sendFailed(peer.memberId(), queue.suspend());
                handler.onUnreachable(peer.memberId());
                queue.sleepUnlessClosed(settings.backoffNanos(consecutiveFailures));
            }
        } catch (InterruptedException e) {
            throw new AssertionError("unexpected interrupt", e);
        }
    }

    /**
     * Dials the peer and serves the connection until it ends. Returns false if none was
     * established.
     */
    private boolean runConnection(int consecutiveFailures) throws InterruptedException {
        if (urls.isEmpty()) return false;
        MemberUrl url = urls.get(consecutiveFailures % urls.size());
        boolean established = false;
        try (FramedConnection activeConnection =
                dialer.dial(peer, url, Handshake.ConnectionType.MESSAGES)) {
            connection = activeConnection;
            // Checked after the assignment, so that a concurrent close() cannot miss the
            // connection.
            if (closed) return false;
            established = true;
            onConnected(url);
            Thread.ofVirtual()
                    .name("peer-pong-reader-" + peerIdHex())
                    .start(() -> readPongs(activeConnection));
            write(activeConnection);
        } catch (PeerRejectedException e) {
            handler.onRejected(peer.memberId(), e.reason(), e.getMessage());
        } catch (IOException | RuntimeException | Error e) {
            if (!closed) logFailure(url, established, consecutiveFailures, e);
        } finally {
            if (established) onDisconnected();
        }
        return established;
    }

    private void onConnected(MemberUrl url) {
        connectedSince = System.nanoTime();
        lastTlsError = "";
        // In this order, so that no message is dropped once the peer is reported as connected.
        queue.resume();
        connected = true;
        env.metrics().connected(peer.memberId());
        LOG.log(INFO, "connected to peer " + peerIdHex() + " at " + url);
    }

    private void onDisconnected() {
        connected = false;
        env.metrics().disconnected(peer.memberId());
    }

    /**
     * Warns of a lost connection and of each new TLS error. A peer that is merely down is logged
     * once, at INFO.
     */
    private void logFailure(
            MemberUrl url, boolean established, int consecutiveFailures, Throwable e) {
        boolean newTlsError =
                e instanceof SSLException && !String.valueOf(e.getMessage()).equals(lastTlsError);
        if (newTlsError) lastTlsError = String.valueOf(e.getMessage());
        boolean warn = established || newTlsError;
        System.Logger.Level level = warn ? WARNING : consecutiveFailures == 0 ? INFO : DEBUG;
        if (LOG.isLoggable(level)) {
            String prefix =
                    established ? "lost the connection to peer " : "cannot connect to peer ";
            String reason =
                    Objects.requireNonNullElse(e.getMessage(), e.getClass().getSimpleName());
            LOG.log(level, prefix + peerIdHex() + " at " + url + ": " + reason);
        }
    }

    private void write(FramedConnection activeConnection) throws IOException, InterruptedException {
        long pingIntervalNanos = settings.pingInterval().toNanos();
        long nextPingNanos = System.nanoTime();
        List<byte[]> batch = new ArrayList<>();
        while (!activeConnection.isClosed()) {
            queue.awaitMessage(nextPingNanos - System.nanoTime());
            long now = System.nanoTime();
            boolean pingDue = now - nextPingNanos >= 0;
            if (pingDue) nextPingNanos = now + pingIntervalNanos;
            writeLock.lock();
            try {
                if (!queue.drainTo(batch, 0)) return;
                overflowReported = false;
                write(activeConnection, batch, pingDue);
            } finally {
                writeLock.unlock();
            }
            batch.clear();
        }
        throw new IOException("the peer is not responding");
    }

    private void write(FramedConnection activeConnection, List<byte[]> batch, boolean pingDue)
            throws IOException {
        for (byte[] message : batch) {
            activeConnection.codec().write(FrameCodec.Kind.MESSAGE, message);
            activeConnection.drainSpill();
        }
        if (pingDue) {
            activeConnection
                    .codec()
                    .write(FrameCodec.Kind.PING, encodeTimestamp(System.nanoTime()));
        }
        activeConnection.codec().flush();
        activeConnection.drainSpill();
        if (!batch.isEmpty()) env.metrics().sent(peer.memberId(), totalBytes(batch));
    }

    private void readPongs(FramedConnection activeConnection) {
        try (activeConnection) {
            while (true) {
                FrameCodec.Frame frame =
                        activeConnection.codec().read(FrameCodec.MAX_HANDSHAKE_BYTES);
                if (frame.kind() == FrameCodec.Kind.PONG && frame.payload().length == Long.BYTES) {
                    long sentNanos = ByteBuffer.wrap(frame.payload()).getLong();
                    env.metrics().roundTrip(peer.memberId(), System.nanoTime() - sentNanos);
                }
            }
        } catch (IOException e) {
            // The writer thread will find the connection closed and report it.
        }
    }

    private static byte[] encodeTimestamp(long nanos) {
        return ByteBuffer.allocate(Long.BYTES).putLong(nanos).array();
    }

    private String peerIdHex() {
        return Long.toHexString(peer.memberId());
    }
}
