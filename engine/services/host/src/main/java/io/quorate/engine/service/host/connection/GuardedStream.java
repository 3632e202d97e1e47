package io.quorate.engine.service.host.connection;

import io.helidon.webserver.CloseConnectionException;
import io.quorate.engine.service.host.memory.Charge;
import io.quorate.engine.service.host.memory.ListenerMemory;

import org.jspecify.annotations.Nullable;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * An HTTP/2 stream, for as long as Helidon tracks it: until its thread has ended, and the client
 * has ended or reset it. Thread-safe.
 */
public final class GuardedStream {
    private static final ScopedValue<GuardedStream> CURRENT = ScopedValue.newInstance();

    /** The thread's stack and helidon-grpc's initial buffers. */
    private static final int STREAM_BYTES = 56 << 10;

    /** A header field becomes several objects, in Helidon and again in gRPC or Jersey. */
    private static final int HEADER_EXPANSION = 16;

    private final GuardedConnection connection;
    private final Charge charge;
    private final Charge buffers;
    private final Runnable unregister;
    private final CompletableFuture<Boolean> cancelled = new CompletableFuture<>();

    // Guarded by this.
    private boolean requestEnded;
    private boolean threadEnded;
    private boolean callRunning;
    private boolean registered = true;
    private boolean reset;
    private GuardedConnection.@Nullable Wait endWait;

    private GuardedStream(
            GuardedConnection connection,
            ListenerMemory memory,
            boolean requestEnded,
            Runnable unregister) {
        this.connection = connection;
        this.charge = memory.forStream();
        this.buffers = memory.forCall();
        this.requestEnded = requestEnded;
        this.unregister = unregister;
    }

    /**
     * Creates a stream, or ends the connection if there is not even memory to reject the request.
     */
    static GuardedStream open(
            GuardedConnection connection,
            ListenerMemory memory,
            boolean requestEnded,
            int headerBytes,
            Runnable unregister) {
        GuardedStream stream = new GuardedStream(connection, memory, requestEnded, unregister);
        if (stream.charge.add(STREAM_BYTES + (long) HEADER_EXPANSION * headerBytes)) return stream;
        throw new CloseConnectionException("too many streams");
    }

    /** Returns the stream that Helidon is handling on this thread; empty for HTTP/1.1. */
    public static Optional<GuardedStream> current() {
        return CURRENT.isBound() ? Optional.of(CURRENT.get()) : Optional.empty();
    }

    void run(Runnable task) {
        try {
            ScopedValue.where(CURRENT, this).run(task);
        } finally {
            cancelled.complete(true);
            synchronized (this) {
                threadEnded = true;
                if (endWait != null) endWait.close();
                releaseIfEnded();
            }
        }
    }

    /** Records that the client will send nothing more. */
    synchronized void onRequestEnd() {
        requestEnded = true;
        releaseIfEnded();
    }

    /** Returns whether the client has reset the stream. */
    synchronized boolean isReset() {
        return reset;
    }

    /**
     * Records a reset by the client, and returns whether Helidon needs it to release the stream.
     */
    boolean onReset() {
        boolean needed;
        synchronized (this) {
            needed = !reset && !(requestEnded && endWait != null);
            reset = true;
        }
        cancel();
        return needed;
    }

    /** Records that the client has reset the stream or disconnected. */
    void cancel() {
        cancelled.complete(true);
        onRequestEnd();
    }

    private void releaseIfEnded() {
        if (!threadEnded) return;
        if (!callRunning) buffers.close();
        if (!requestEnded) return;
        if (registered) unregister.run();
        registered = false;
        if (!callRunning) charge.close();
    }

    /**
     * Keeps the memory charged until {@link #onCallEnd}. A call that waits for its plugin outlives
     * a reset, and retains the stream's headers and buffers.
     */
    public synchronized void onCallStart() {
        callRunning = true;
    }

    /** Records that the call has run its last callback. */
    public synchronized void onCallEnd() {
        callRunning = false;
        releaseIfEnded();
    }

    /**
     * Records that the response is complete, after which the client must end the stream in time.
     */
    public synchronized void onResponseEnd() {
        if (!threadEnded && endWait == null) endWait = connection.beginWait();
    }

    /** Returns whether nothing more may be sent. */
    public boolean isCancelled() {
        return cancelled.isDone();
    }

    /** Runs an action, which must not block, once nothing more may be sent. */
    public void whenCancelled(Runnable action) {
        var _ = cancelled.thenRun(action);
    }

    /**
     * Returns the charge for message buffers that live as long as the stream's thread or its call.
     */
    public Charge buffers() {
        return buffers;
    }
}
