package io.quorate.transport.rafthttp;

import io.quorate.api.text.MemberUrl;

import java.io.IOException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** Dials one connection after the other, for one thread, until any thread ends it. */
final class Redialer {
    private final Local local;
    private final Semaphore wakeUps = new Semaphore(0);
    private volatile Connection connection;
    private volatile boolean ended;

    Redialer(Local local) {
        this.local = local;
    }

    /** Connects; the caller closes the connection, unless {@link #end} does so first. */
    Connection dial(MemberUrl url) throws IOException {
        connection = Connection.dial(local, url);
        // After the assignment, so that either this or end() sees the other.
        if (ended) connection.close();
        return connection;
    }

    /** Waits for as long as so many failures in a row ask for, or until {@link #wake}. */
    void pause(int failures) {
        try {
            wakeUps.tryAcquire(local.settings().pauseNanos(failures), TimeUnit.NANOSECONDS);
            wakeUps.drainPermits();
        } catch (InterruptedException e) {
            throw new AssertionError("nobody interrupts this thread", e);
        }
    }

    /** Cuts this pause short, or the next one: there is a sign that the peer is back. */
    void wake() {
        wakeUps.release();
    }

    boolean hasEnded() {
        return ended;
    }

    void end() {
        ended = true;
        wake();
        Connection current = connection;
        if (current != null) current.close();
    }
}
