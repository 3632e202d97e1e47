package io.quorate.transport.rafthttp;

import io.quorate.api.common.MemberUrl;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** Dials successive connections for one thread, with backoff. Any thread may close it. */
final class ReconnectingDialer {
    private final TransportContext context;
    private final Semaphore wakeUps = new Semaphore(0);
    private volatile @Nullable PeerConnection connection;
    private volatile boolean closed;

    ReconnectingDialer(TransportContext context) {
        this.context = context;
    }

    /** Opens a connection. The caller closes it, unless {@link #close} does so first. */
    PeerConnection dial(MemberUrl url) throws IOException {
        connection = PeerConnection.dial(context, url);
        // Checked after the assignment, so that a concurrent close() cannot miss the connection.
        if (closed) connection.close();
        return connection;
    }

    /**
     * Waits for the backoff after the given number of consecutive failures, or until {@link #wake}.
     */
    void backOff(int failures) {
        try {
            wakeUps.tryAcquire(context.settings().backoffNanos(failures), TimeUnit.NANOSECONDS);
            wakeUps.drainPermits();
        } catch (InterruptedException e) {
            throw new AssertionError("unexpected interrupt", e);
        }
    }

    /** Ends the current or the next backoff early, because the peer appears to be back. */
    void wake() {
        wakeUps.release();
    }

    boolean isClosed() {
        return closed;
    }

    void close() {
        closed = true;
        wake();
        PeerConnection activeConnection = connection;
        if (activeConnection != null) activeConnection.close();
    }
}
