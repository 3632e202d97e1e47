package io.quorate.transport.common.framed;

import static java.lang.System.Logger.Level.DEBUG;
import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.MemberScope;
import io.quorate.api.common.MemberUrl;
import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.TransportEnv;
import io.quorate.spi.transport.TransportHandler;
import io.quorate.transport.common.MessageQueue;
import io.quorate.transport.common.PeerRejectedException;
import io.quorate.transport.common.PeerUrls;
import io.quorate.transport.common.TransportSettings;

import org.jspecify.annotations.Nullable;

import java.io.EOFException;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

import javax.net.ssl.SSLException;

/**
 * Sends messages to one peer. It has a queue, at most one current connection, a dialer thread and a
 * writer thread. Thread-safe.
 *
 * <pre>
 * state          messages   event                              next state
 * connecting     queued     the first dial fails               disconnected
 * disconnected   dropped
 * (either)                  a dial succeeds                    dialed
 *                           the peer offers a connection       reverse
 * dialed         queued     the connection ends                disconnected
 * reverse        queued     a dial succeeds                    dialed
 *                           the peer offers a connection       reverse
 *                           the connection ends                disconnected
 * </pre>
 *
 * Messages are dropped while disconnected, because they would arrive stale. The link keeps dialing
 * while it uses a {@link ReverseConnection}, because only a dialed connection supports direct
 * writes. The thread that provided the connection reads the responses to pings. If none arrives in
 * time it closes the connection, which also aborts a blocked write.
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

    /**
     * The number of failed dials after which a failure counts as lasting. With the default backoff,
     * they take longer than a DNS cache usually keeps an old address.
     */
    private static final int DIAL_FAILURES_BEFORE_WARNING = 90;

    private final Peer peer;
    private final List<MemberUrl> urls;
    private final TransportEnv env;
    private final TransportSettings settings;
    private final TransportHandler handler;
    private final PeerDialer dialer;
    private final Consumer<MemberUrl> onResponse;
    private final MessageQueue queue;
    private final CopyDetector copies = new CopyDetector();
    private final CompletableFuture<Void> firstDial = new CompletableFuture<>();
    private final AtomicLong nextCopyWarningNanos = new AtomicLong(System.nanoTime());

    /**
     * Held from dequeuing to flushing, to preserve the order of messages. Senders use {@code
     * tryLock}, so they never block on it.
     */
    private final ReentrantLock writeLock = new ReentrantLock();

    // Written under the monitor, which is never held during I/O or a call of the handler.
    private volatile @Nullable FramedConnection connection;
    private volatile boolean closed;
    private volatile long connectedSince;
    private boolean dialed;
    private volatile long lastResponseNanos;

    private volatile boolean overflowReported;

    /** The TLS error that was logged last. Confined to the dialer thread. */
    private String lastTlsError = "";

    /**
     * Creates a link and starts dialing.
     *
     * @param onResponse receives the URL of the dialed connection whenever the peer responds to a
     *     ping on it; must not block
     */
    PeerLink(
            Peer peer,
            TransportEnv env,
            TransportSettings settings,
            TransportHandler handler,
            PeerDialer dialer,
            Consumer<MemberUrl> onResponse) {
        this.peer = peer;
        this.urls = PeerUrls.dialableUrls(peer);
        this.env = env;
        this.settings = settings;
        this.handler = handler;
        this.dialer = dialer;
        this.onResponse = onResponse;
        this.queue = new MessageQueue(settings.queueBytes(), settings.queueMessages());
        MemberScope.startEssential("peer-to-" + peerIdHex(), this::runWriter);
        MemberScope.startEssential("peer-dial-" + peerIdHex(), this::runDialer);
    }

    Peer peer() {
        return peer;
    }

    /** Returns whether a connecting process has the peer's member ID, but is not the peer. */
    boolean isCopy(long processId) {
        return copies.refuses(processId, System.nanoTime());
    }

    /**
     * Waits for the outcome of the first dial, before which {@link #isCopy} cannot recognize a
     * copy. Gives up before the idle timeout of a peer that has dialed this member meanwhile.
     */
    void awaitFirstDial() {
        long nanos =
                Math.min(settings.connectTimeout().toNanos(), settings.idleTimeout().toNanos() / 2);
        firstDial.completeOnTimeout(null, nanos, TimeUnit.NANOSECONDS).join();
    }

    /** Logs the refusal of a copy, at most once a minute, because the copy keeps dialing. */
    void warnAboutCopy(String message) {
        long now = System.nanoTime();
        long due = nextCopyWarningNanos.get();
        if (now - due >= 0
                && nextCopyWarningNanos.compareAndSet(due, now + TimeUnit.MINUTES.toNanos(1))) {
            LOG.log(WARNING, message);
        }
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
        // The writer thread drains the spilled bytes.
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
        if (connection != null && !overflowReported) {
            overflowReported = true;
            handler.onUnreachable(peer.memberId());
        }
    }

    /**
     * Does not count a connection that has timed out but is still open. After a pause of this
     * process, senders would otherwise lose messages on it before the reader has closed it.
     */
    OptionalLong connectedSince() {
        boolean connected =
                connection != null
                        && System.nanoTime() - lastResponseNanos < settings.idleTimeout().toNanos();
        return connected ? OptionalLong.of(connectedSince) : OptionalLong.empty();
    }

    /** Closes the link. Its threads exit shortly afterwards. */
    void close() {
        synchronized (this) {
            closed = true;
            notifyAll();
        }
        queue.close();
        FramedConnection activeConnection = connection;
        if (activeConnection != null) activeConnection.close();
    }

    /**
     * Sends messages on a connection that the peer has dialed, until it ends. Returns at once if
     * this member's own connection works.
     */
    void serveReverse(FramedConnection reverseConnection) {
        if (!attach(reverseConnection, /* isDialed= */ false)) return;
        LOG.log(INFO, "connected to peer " + peerIdHex() + " over a connection that it dialed");
        readPongs(reverseConnection, _ -> {});
    }

    // ---- state transitions ----

    /** Makes a connection the current one. Returns false if it is not needed. */
    private synchronized boolean attach(FramedConnection newConnection, boolean isDialed) {
        if (closed || (connection != null && dialed)) return false;
        if (connection == null) {
            connectedSince = System.nanoTime();
            // Before the assignment, so that no message is dropped once the peer is connected.
            queue.resume();
            env.metrics().connected(peer.memberId());
        }
        lastResponseNanos = System.nanoTime();
        connection = newConnection;
        dialed = isDialed;
        notifyAll();
        queue.wakeup();
        return true;
    }

    /** Closes a connection that has failed, and reports the failure if it was the current one. */
    private void detach(FramedConnection failedConnection, Throwable cause) {
        failedConnection.close();
        synchronized (this) {
            if (!failedConnection.equals(connection)) return;
            connection = null;
            env.metrics().disconnected(peer.memberId());
            queue.wakeup();
        }
        if (!closed) logLostConnection(cause);
        dropMessagesIfDisconnected();
    }

    private void dropMessagesIfDisconnected() {
        synchronized (this) {
            if (closed || connection != null) return;
            env.metrics().sendFailed(peer.memberId(), queue.suspend());
        }
        handler.onUnreachable(peer.memberId());
    }

    /** Waits for a connection. Returns null if the link is closed. */
    private synchronized @Nullable FramedConnection awaitConnection() throws InterruptedException {
        while (!closed && connection == null) wait();
        return closed ? null : connection;
    }

    private synchronized void sleepUnlessClosed(long nanos) throws InterruptedException {
        long deadline = System.nanoTime() + nanos;
        for (long left = nanos; !closed && left > 0; left = deadline - System.nanoTime()) {
            TimeUnit.NANOSECONDS.timedWait(this, left);
        }
    }

    // ---- the dialer thread ----

    private void runDialer() {
        int consecutiveFailures = 0;
        try {
            while (!closed) {
                if (runConnection(consecutiveFailures)) {
                    consecutiveFailures = 1;
                } else {
                    consecutiveFailures++;
                    firstDial.complete(null);
                    dropMessagesIfDisconnected();
                }
                sleepUnlessClosed(settings.backoffNanos(consecutiveFailures));
            }
        } catch (InterruptedException e) {
            throw new AssertionError("unexpected interrupt", e);
        }
    }

    /**
     * Dials the peer and serves the connection until it ends. Returns false if none was
     * established.
     */
    private boolean runConnection(int consecutiveFailures) {
        if (urls.isEmpty()) return false;
        MemberUrl url = urls.get(consecutiveFailures % urls.size());
        try (FramedConnection newConnection =
                dialer.dial(peer, url, Handshake.ConnectionType.MESSAGES)) {
            // The first URL is from the member list; a copy may have announced the others.
            if (url.isSameSocket(urls.getFirst())) {
                copies.setDialedProcess(newConnection.dialedProcessId);
            }
            firstDial.complete(null);
            if (!attach(newConnection, /* isDialed= */ true)) return false;
            lastTlsError = "";
            LOG.log(INFO, "connected to peer " + peerIdHex() + " at " + url);
            readPongs(
                    newConnection,
                    sentNanos -> {
                        copies.onResponse(sentNanos);
                        onResponse.accept(url);
                    });
            return true;
        } catch (PeerRejectedException e) {
            if (!closed) handler.onRejected(peer.memberId(), e.reason(), e.getMessage());
        } catch (IOException | RuntimeException | Error e) {
            if (!closed) logDialFailure(url, consecutiveFailures, e);
        } finally {
            copies.setDialedProcess(CopyDetector.UNKNOWN);
        }
        return false;
    }

    /** Reads the responses to pings until the connection fails. */
    private void readPongs(FramedConnection activeConnection, LongConsumer onPong) {
        try {
            while (true) {
                FrameCodec.Frame frame =
                        activeConnection.codec().read(FrameCodec.MAX_HANDSHAKE_BYTES);
                lastResponseNanos = System.nanoTime();
                if (frame.kind() == FrameCodec.Kind.PONG && frame.payload().length == Long.BYTES) {
                    long sentNanos = ByteBuffer.wrap(frame.payload()).getLong();
                    env.metrics().roundTrip(peer.memberId(), System.nanoTime() - sentNanos);
                    onPong.accept(sentNanos);
                }
            }
        } catch (IOException | RuntimeException | Error e) {
            detach(activeConnection, e);
        }
    }

    /**
     * Logs the first failure and each new TLS error at INFO, because a peer that is starting or
     * stopping causes them too. Warns if a TLS error lasts, or if a running peer cannot be dialed.
     */
    private void logDialFailure(MemberUrl url, int consecutiveFailures, Throwable e) {
        String message = "cannot connect to peer " + peerIdHex() + " at " + url + ": " + reason(e);
        boolean isLasting = (consecutiveFailures + 1) % DIAL_FAILURES_BEFORE_WARNING == 0;
        if (isLasting && connection != null) {
            LOG.log(
                    WARNING,
                    message
                            + "; Raft messages use a connection that the peer dialed, but snapshots"
                            + " cannot; check its peer URL, DNS and firewalls");
        } else if (e instanceof SSLException) {
            LOG.log(isLasting ? WARNING : reason(e).equals(lastTlsError) ? DEBUG : INFO, message);
            lastTlsError = reason(e);
        } else {
            LOG.log(consecutiveFailures == 0 ? INFO : DEBUG, message);
        }
    }

    /** Warns unless the connection was closed, as it is whenever a peer stops. */
    private void logLostConnection(Throwable e) {
        boolean wasClosed = e instanceof IOException && !(e instanceof SocketTimeoutException);
        LOG.log(
                wasClosed ? INFO : WARNING,
                "lost the connection to peer " + peerIdHex() + ": " + reason(e));
    }

    private static String reason(Throwable e) {
        String name =
                e instanceof EOFException ? "connection closed" : e.getClass().getSimpleName();
        return Objects.requireNonNullElse(e.getMessage(), name);
    }

    // ---- the writer thread ----

    private void runWriter() {
        try {
            for (FramedConnection next; (next = awaitConnection()) != null; ) {
                try {
                    writeWhileCurrent(next);
                    // The peer closes a replaced connection after reading what is in flight.
                    if (!next.isClosed()) next.send(FrameCodec.Kind.END, new byte[0]);
                } catch (IOException | RuntimeException | Error e) {
                    detach(next, e);
                }
            }
        } catch (InterruptedException e) {
            throw new AssertionError("unexpected interrupt", e);
        }
    }

    private void writeWhileCurrent(FramedConnection activeConnection)
            throws IOException, InterruptedException {
        long pingIntervalNanos = settings.pingInterval().toNanos();
        long nextPingNanos = System.nanoTime();
        List<byte[]> batch = new ArrayList<>();
        while (true) {
            queue.awaitMessage(nextPingNanos - System.nanoTime());
            long now = System.nanoTime();
            boolean pingDue = now - nextPingNanos >= 0;
            if (pingDue) nextPingNanos = now + pingIntervalNanos;
            writeLock.lock();
            try {
                if (!activeConnection.equals(connection) || !queue.drainTo(batch, 0)) return;
                overflowReported = false;
                write(activeConnection, batch, pingDue);
            } finally {
                writeLock.unlock();
            }
            batch.clear();
        }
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

    private static byte[] encodeTimestamp(long nanos) {
        return ByteBuffer.allocate(Long.BYTES).putLong(nanos).array();
    }

    private String peerIdHex() {
        return Long.toHexString(peer.memberId());
    }
}
