package io.quorate.transport.rafthttp;

import io.quorate.api.common.MemberUrl;

import java.io.IOException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** Dials one connection after the other, for one thread, until any thread ends it. */
final class ReconnectingDialer {
    private final TransportContext local;
    private final Semaphore wakeUps = new Semaphore(0);
    private volatile PeerConnection connection;
    private volatile boolean closed;

    ReconnectingDialer(TransportContext local) {
        this.local = local;
    }

    /** Connects; the caller closes the connection, unless {@link #close} does so first. */
    PeerConnection dial(MemberUrl url) throws IOException {
        connection = PeerConnection.dial(local, url);
        // After the assignment, so that either this or end() sees the other.
        if (closed) connection.close();
        return connection;
    }

    /** Waits for as long as so many failures in a row ask for, or until {@link #wake}. */
    void backOff(int failures) {
        try {
            wakeUps.tryAcquire(local.settings().backoffNanos(failures), TimeUnit.NANOSECONDS);
            wakeUps.drainPermits();
        } catch (InterruptedException e) {
            throw new AssertionError("nobody interrupts this thread", e);
        }
    }

    /** Cuts this pause short, or the next one: there is a sign that the peer is back. */
    void wake() {
        wakeUps.release();
    }

    boolean isClosed() {
        return closed;
    }

    void close() {
        closed = true;
        wake();
        PeerConnection current = connection;
        if (current != null) current.close();
    }
}
