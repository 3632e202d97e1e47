package io.quorate.transport.common.framed;

import java.io.IOException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;

/** A pipe with frames on it. */
final class FramedConnection implements AutoCloseable {
    private final Pipe pipe;
    private final FrameCodec codec;
    private final ReentrantLock writeLock = new ReentrantLock();
    private final AtomicBoolean closed = new AtomicBoolean();

    // Set before another thread gets the connection; null where writes wait.
    private SpillingSocket spilling;

    FramedConnection(Pipe pipe) {
        this.pipe = pipe;
        this.codec = new FrameCodec(pipe.in(), pipe.out());
    }

    /** To read from, and to write to while nobody else writes. */
    FrameCodec codec() {
        return codec;
    }

    /** Writes one frame and sends it; several threads may. */
    void send(FrameCodec.Kind kind, byte[] payload) throws IOException {
        writeLock.lock();
        try {
            codec.write(kind, payload);
            codec.flush();
        } finally {
            writeLock.unlock();
        }
    }

    /** From now on a write does not wait, and is sent for sure only after {@link #drain}. */
    void spillTo(SpillingSocket socket) {
        socket.enableSpilling();
        spilling = socket;
    }

    /** Whether a write would not wait, and all before it are with the system. */
    boolean isWritable() {
        return spilling != null && !spilling.hasSpill() && !isClosed();
    }

    /** Waits until the system has taken what was spilled. */
    void drain() throws IOException {
        if (spilling != null) spilling.drain();
    }

    /** A read that waits longer than this fails; 0 waits for ever. */
    void readTimeout(int millis) throws IOException {
        pipe.setReadTimeout(millis);
    }

    boolean isClosed() {
        return closed.get();
    }

    /**
     * Waits until the other side, which was told that this is the end, has gone. A socket that is
     * closed earlier may take back what was said last.
     */
    void awaitPeerClose() {
        try {
            while (codec.skip()) {}
        } catch (IOException e) {
            // Gone too, if less politely.
        }
    }

    /** Cuts the connection. */
    @Override
    public void close() {
        if (closed.compareAndSet(false, true)) pipe.close();
    }
}
