package io.quorate.transport.common;

import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.MemberScope;

import java.io.Closeable;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.ProtocolException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Limits the total size of the messages that a transport is receiving. Small messages, such as
 * heartbeats, are exempt; the number of connections bounds them. Thread-safe.
 *
 * <p>Messages wait in FIFO order, except that those already partly read come first. Once a message
 * has taken half of the timeout, the connections that have held their reservations the longest are
 * closed to make room. A slow sender therefore cannot starve the others, but is never disconnected
 * while there is room.
 */
public final class ReceiveLimit {
    private static final System.Logger LOG = System.getLogger("io.quorate.transport.common");

    private static final int EXEMPT_BYTES = 64 << 10;

    private final int maxBytes;
    private final Duration timeout;

    private final AtomicBoolean warned = new AtomicBoolean();

    // Guarded by this. The holders are ordered by age.
    private final Set<Reservation> holders = new LinkedHashSet<>();
    private final Deque<Reservation> waiters = new ArrayDeque<>();
    private int availableBytes;

    /**
     * Creates a limit.
     *
     * @param timeout how long a message waits for others to be delivered
     */
    public ReceiveLimit(int maxBytes, Duration timeout) {
        this.maxBytes = maxBytes;
        this.timeout = timeout;
        this.availableBytes = maxBytes;
    }

    /**
     * Returns an empty reservation.
     *
     * @param connection closed, on another thread, if the reservation keeps others waiting. That
     *     must make its reader fail and close the reservation
     */
    public Reservation newReservation(Closeable connection) {
        return new Reservation(connection);
    }

    private synchronized void acquire(Reservation reservation, int bytes)
            throws IOException, InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        if (holders.contains(reservation)) {
            waiters.addFirst(reservation);
        } else {
            reservation.evictOthersAt = deadline - timeout.toNanos() / 2;
            waiters.addLast(reservation);
        }
        try {
            while (!reservation.equals(waiters.peek()) || bytes > availableBytes) {
                long now = System.nanoTime();
                if (deadline - now <= 0) {
                    throw new IOException("timed out waiting for memory to receive a message");
                }
                boolean overdue = reservation.evictOthersAt - now <= 0;
                if (overdue && reservation.equals(waiters.peek())) evictOldest(bytes);
                if (reservation.evicted) throw new IOException("the message took too long");
                TimeUnit.NANOSECONDS.timedWait(
                        this, (overdue ? deadline : reservation.evictOthersAt) - now);
            }
            availableBytes -= bytes;
            reservation.acquiredBytes += bytes;
            holders.add(reservation);
        } finally {
            waiters.remove(reservation);
            notifyAll();
        }
    }

    private synchronized void evictOldest(int neededBytes) {
        long expectedBytes = availableBytes;
        for (Reservation holder : holders) {
            if (expectedBytes >= neededBytes) return;
            expectedBytes += holder.acquiredBytes;
            if (holder.evicted) continue;
            holder.evicted = true;
            MemberScope.virtualThread()
                    .start(() -> SocketDeadlines.closeQuietly(holder.connection));
            notifyAll();
        }
    }

    private synchronized void release(Reservation reservation) {
        availableBytes += reservation.acquiredBytes;
        reservation.acquiredBytes = 0;
        holders.remove(reservation);
        notifyAll();
    }

    private ProtocolException tooLarge(long bytes) {
        String problem =
                "a peer message of %s bytes exceeds the %d bytes that this member's memory allows; raise its memory limit, or lower --max-request-bytes on the other members"
                        .formatted(Long.toUnsignedString(bytes), maxBytes);
        // The sender retries indefinitely.
        if (!warned.getAndSet(true)) LOG.log(WARNING, problem);
        return new ProtocolException(problem);
    }

    /** What one connection has read but not yet delivered. Not thread-safe. */
    public final class Reservation implements AutoCloseable {
        private final Closeable connection;
        private int totalBytes;

        // Written under the lock of the limit.
        private int acquiredBytes;
        private long evictOthersAt;
        private boolean evicted;

        private Reservation(Closeable connection) {
            this.connection = connection;
        }

        /**
         * Reserves more bytes, and waits if necessary.
         *
         * @param bytes unsigned
         * @throws IOException if the total exceeds the limit, or the timeout expires
         */
        public void add(long bytes) throws IOException {
            if (bytes < 0 || bytes > maxBytes - totalBytes) throw tooLarge(totalBytes + bytes);
            totalBytes += (int) bytes;
            if (totalBytes <= EXEMPT_BYTES) return;
            try {
                acquire(this, totalBytes - acquiredBytes);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new InterruptedIOException();
            }
        }

        /** Releases all bytes. The reservation can be used again. */
        public void clear() {
            if (acquiredBytes > 0) release(this);
            totalBytes = 0;
        }

        @Override
        public void close() {
            clear();
        }
    }
}
