package io.quorate.transport.common;

import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.RejectionReason;
import io.quorate.spi.transport.TransportHandler;

import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantReadWriteLock;

/**
 * Delegates to a {@link TransportHandler} until it is closed. Closing waits for the calls in
 * progress, except {@link #onSnapshot}. Thread-safe.
 */
public final class GuardedHandler implements TransportHandler, AutoCloseable {
    private final ReentrantReadWriteLock lock = new ReentrantReadWriteLock();
    private final TransportHandler handler;
    private volatile boolean closed;

    public GuardedHandler(TransportHandler handler) {
        this.handler = handler;
    }

    @Override
    public Optional<RejectionReason> admit(Peer from) {
        lock.readLock().lock();
        try {
            // A stopping member must not reject peers, so accept the connection without consulting
            // the handler.
            return closed ? Optional.empty() : handler.admit(from);
        } finally {
            lock.readLock().unlock();
        }
    }

    @Override
    public void onMessage(long from, byte[] message) {
        invokeIfOpen(() -> handler.onMessage(from, message));
    }

    @Override
    public void onMessages(long from, List<byte[]> messages) {
        invokeIfOpen(() -> handler.onMessages(from, messages));
    }

    /**
     * Delegates unless closed. {@link #close} does not wait for a snapshot in progress, because its
     * stream fails once the connections are closed.
     */
    @Override
    public void onSnapshot(long from, byte[] header, InputStream body) throws IOException {
        if (closed) throw new IOException("the transport is closed");
        handler.onSnapshot(from, header, body);
    }

    @Override
    public void onUnreachable(long to) {
        invokeIfOpen(() -> handler.onUnreachable(to));
    }

    @Override
    public void onPeerDown(long memberId) {
        invokeIfOpen(() -> handler.onPeerDown(memberId));
    }

    @Override
    public void onRejected(long memberId, RejectionReason reason, String explanation) {
        invokeIfOpen(() -> handler.onRejected(memberId, reason, explanation));
    }

    private void invokeIfOpen(Runnable callback) {
        lock.readLock().lock();
        try {
            if (!closed) callback.run();
        } finally {
            lock.readLock().unlock();
        }
    }

    @Override
    public void close() {
        lock.writeLock().lock();
        try {
            closed = true;
        } finally {
            lock.writeLock().unlock();
        }
    }
}
