package io.quorate.engine.service.host.connection;

import io.grpc.Attributes;
import io.helidon.common.buffers.BufferData;
import io.helidon.common.buffers.DataReader;
import io.helidon.common.buffers.DataWriter;
import io.helidon.common.concurrency.limits.Limit;
import io.helidon.webserver.CloseConnectionException;
import io.helidon.webserver.ConnectionContext;
import io.helidon.webserver.spi.ServerConnection;
import io.quorate.api.http.http2.frame.Http2ErrorCode;
import io.quorate.api.http.http2.frame.Http2Frames;
import io.quorate.api.http.server.helidon.PeerAttributes;
import io.quorate.engine.service.host.memory.Charge;
import io.quorate.engine.service.host.memory.ListenerMemory;

import org.jspecify.annotations.Nullable;

import java.security.cert.Certificate;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Runs one of Helidon's connections with its own reader, writer and executor. They charge streams
 * to the memory budget, detect stalled clients, and cancel all streams when the connection ends
 * (ADR 4, D3). Thread-safe.
 */
public final class GuardedConnection implements ServerConnection {
    private static final ScopedValue<GuardedConnection> CURRENT = ScopedValue.newInstance();
    private static final Duration EXPIRED = Duration.ofDays(1);
    private static final Duration INTERRUPT_INTERVAL = Duration.ofMillis(100);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(1);

    private final GuardedSelector selector;
    private final ConnectionContext context;
    private final Thread readerThread = Thread.currentThread();
    private final Map<Integer, GuardedStream> streams = new ConcurrentHashMap<>();
    private final Set<Thread> threads = ConcurrentHashMap.newKeySet();
    private final Set<Wait> waits = ConcurrentHashMap.newKeySet();
    private final AtomicInteger activeRequests = new AtomicInteger();
    private final AtomicLong requestEvents = new AtomicLong();
    private final Lock sendWindowLock = new ReentrantLock();
    private volatile long lastRequestNanos = System.nanoTime();
    private volatile boolean closed;
    private volatile Optional<Certificate[]> clientChain = Optional.empty();

    /** Starts a graceful shutdown; null until the protocol is known. */
    private volatile @Nullable Runnable drain;

    /** Must be called on the thread that then calls {@link #handle}. */
    GuardedConnection(GuardedSelector selector, ConnectionContext context) {
        this.selector = selector;
        this.context = context;
    }

    /** Returns the connection of the request that Helidon is handling on this thread. */
    public static GuardedConnection current() {
        return CURRENT.get();
    }

    @Override
    public void handle(Limit limit) throws InterruptedException {
        try (Charge charge = selector.memory().forConnection()) {
            if (!charge.add(ListenerMemory.CONNECTION_BYTES)) return;
            selector.ready().get();
            ServerConnection delegate = openDelegate();
            clientChain = context.remotePeer().tlsCertificates();
            ScopedValue.where(CURRENT, this)
                    .call(() -> {
                        delegate.handle(limit);
                        return delegate;
                    });
        } catch (InterruptedException | ExecutionException | RuntimeException e) {
            // Clients can cause these at will, so Helidon must not log them as warnings.
            throw new CloseConnectionException("the connection has ended", e);
        } finally {
            closed = true;
            streams.values().forEach(GuardedStream::cancel);
            Thread.startVirtualThread(this::stopThreads);
        }
    }

    private ServerConnection openDelegate() {
        DataReader input = context.dataReader();
        if (input.getBuffer(4).readString(4).equals("PRI ")) {
            Http2Input frames = new Http2Input(this, input);
            var guarded = new GuardedContext(context, this, DataReader.create(frames), frames);
            drain = () -> startThread(() -> sendGoAway(guarded.dataWriter()));
            return selector.http2().connection(guarded);
        }
        ServerConnection http1 =
                selector.http1()
                        .connection(
                                new GuardedContext(
                                        context, this, new Http1Input(this, input).reader(), null));
        drain = () -> http1.close(false);
        return http1;
    }

    /** Tells the client to close the connection after its calls in progress (ADR 4, D8). */
    private void sendGoAway(DataWriter writer) {
        byte[] frame =
                Http2Frames.goAway(Http2Frames.MAX_STREAM_ID, Http2ErrorCode.NO_ERROR, "stopping");
        try {
            writer.writeNow(BufferData.create(frame));
        } catch (RuntimeException e) {
            abort();
        }
    }

    /** Interrupts repeatedly, because Helidon may swallow an interrupt and block again. */
    private void stopThreads() {
        try {
            while (!threads.isEmpty()) {
                threads.forEach(Thread::interrupt);
                Thread.sleep(INTERRUPT_INTERVAL);
            }
            // Helidon now sends the TLS close alert, for which a client may never make room.
            if (!readerThread.join(CLOSE_TIMEOUT)) readerThread.interrupt();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Runs Helidon's task for a new HTTP/2 stream. Called on the reader thread. */
    void startStream(int id, boolean requestEnded, int headerBytes, Runnable task) {
        GuardedStream stream =
                GuardedStream.open(
                        this,
                        selector.memory(),
                        requestEnded,
                        headerBytes,
                        () -> streams.remove(id));
        streams.put(id, stream);
        beginRequest();
        startThread(() -> {
            try {
                ScopedValue.where(CURRENT, this).run(() -> stream.run(task));
            } finally {
                endRequest();
            }
        });
    }

    /** Returns a stream that Helidon still tracks, or null. */
    @Nullable GuardedStream stream(int id) {
        return streams.get(id);
    }

    /** Runs a task on a virtual thread that is interrupted when the connection ends. */
    public void startThread(Runnable task) {
        Thread thread =
                Thread.ofVirtual()
                        .name("extension-stream")
                        .unstarted(() -> {
                            try {
                                task.run();
                            } finally {
                                threads.remove(Thread.currentThread());
                            }
                        });
        threads.add(thread);
        thread.start();
    }

    /** Marks the start of a request. A connection with requests is not idle (ADR 4, D7). */
    public void beginRequest() {
        activeRequests.incrementAndGet();
        requestEvents.incrementAndGet();
    }

    /** Marks the end of a request. */
    public void endRequest() {
        lastRequestNanos = System.nanoTime();
        requestEvents.incrementAndGet();
        activeRequests.decrementAndGet();
    }

    boolean hasRequests() {
        return activeRequests.get() > 0;
    }

    /** Returns a number that changes whenever a request begins or ends. */
    long requestEvents() {
        return requestEvents.get();
    }

    /** Starts a wait for the client. The connection is closed if it outlasts the stall timeout. */
    public Wait beginWait() {
        Wait wait = new Wait();
        waits.add(wait);
        return wait;
    }

    public Duration stallTimeout() {
        return selector.stallTimeout();
    }

    /**
     * Returns the lock under which the outbound HTTP/2 window is checked and consumed (ADR 4, D1).
     */
    public Lock sendWindowLock() {
        return sendWindowLock;
    }

    /** Returns the addresses and the client's certificates. */
    public Attributes attributes() {
        return PeerAttributes.of(context);
    }

    public boolean isClosed() {
        return closed;
    }

    /**
     * Reports a long time once a timeout has expired, or the certificate is revoked. Helidon's idle
     * timer then calls {@link #close}.
     */
    @Override
    public Duration idleTime() {
        long now = System.nanoTime();
        long stallNanos = stallTimeout().toNanos();
        boolean expired =
                closed
                        || clientChain.filter(selector.isRevoked()).isPresent()
                        || (!hasRequests() && now - lastRequestNanos > 2 * stallNanos)
                        || waits.stream().anyMatch(wait -> now - wait.startNanos > stallNanos);
        return expired ? EXPIRED : Duration.ZERO;
    }

    /** Lets requests in progress complete at the start of a shutdown, and otherwise aborts. */
    @Override
    public void close(boolean interrupt) {
        Runnable action = drain;
        // GOAWAY must not precede Helidon's SETTINGS, which it has sent by the first request.
        if (interrupt || action == null || requestEvents() == 0 || !idleTime().isZero()) abort();
        else action.run();
    }

    /** Interrupting a thread that is blocked on the socket closes it. */
    private void abort() {
        closed = true;
        readerThread.interrupt();
    }

    /** An operation that cannot complete without the client. */
    public final class Wait implements AutoCloseable {
        private final long startNanos = System.nanoTime();

        private Wait() {}

        @Override
        public void close() {
            waits.remove(this);
        }
    }
}
