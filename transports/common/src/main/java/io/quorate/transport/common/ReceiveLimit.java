package io.quorate.transport.common;

import static java.lang.System.Logger.Level.WARNING;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.ProtocolException;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Limits the total size of the messages that a transport is receiving. Small messages, such as
 * heartbeats, are exempt; the number of connections bounds them. Thread-safe.
 */
public final class ReceiveLimit {
    private static final System.Logger LOG = System.getLogger("io.quorate.transport.common");

    private static final int EXEMPT_BYTES = 64 << 10;

    private final int maxBytes;
    private final Duration timeout;
    private final Semaphore availableBytes;
    private final AtomicBoolean warned = new AtomicBoolean();

    /**
     * Creates a limit.
     *
     * @param timeout how long a message waits for others to be delivered
     */
    public ReceiveLimit(int maxBytes, Duration timeout) {
        this.maxBytes = maxBytes;
        this.timeout = timeout;
        this.availableBytes = new Semaphore(maxBytes, /* fair= */ true);
    }

    /** Returns an empty reservation. */
    public Reservation newReservation() {
        return new Reservation();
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
        private int totalBytes;
        private int acquiredBytes;

        private Reservation() {}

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
                if (!availableBytes.tryAcquire(
                        totalBytes - acquiredBytes, timeout.toNanos(), TimeUnit.NANOSECONDS)) {
                    throw new IOException("timed out waiting for memory to receive a message");
                }
                acquiredBytes = totalBytes;
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new InterruptedIOException();
            }
        }

        /** Releases all bytes. The reservation can be used again. */
        public void clear() {
            if (acquiredBytes > 0) availableBytes.release(acquiredBytes);
            acquiredBytes = 0;
            totalBytes = 0;
        }

        @Override
        public void close() {
            clear();
        }
    }
}
