package io.quorate.transport.common.framed;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;

/** A connection that carries frames. */
final class FramedConnection implements AutoCloseable {
    private final Pipe pipe;
    private final FrameCodec codec;
    private final ReentrantLock writeLock = new ReentrantLock();
    private final AtomicBoolean closed = new AtomicBoolean();

    // Null if writes block. Set before the connection is shared with another thread.
    private @Nullable SpillingSocket spillingSocket;

    /** The ID of the process that has accepted this connection, if this member has dialed it. */
    long dialedProcessId = CopyDetector.UNKNOWN;

    FramedConnection(Pipe pipe) {
        this.pipe = pipe;
        this.codec = new FrameCodec(pipe.in(), pipe.out());
    }

    /** Returns the codec. The caller must ensure that only one thread writes at a time. */
    FrameCodec codec() {
        return codec;
    }

    /** Writes and flushes one frame. Thread-safe. */
    void send(FrameCodec.Kind kind, byte[] payload) throws IOException {
        writeLock.lock();
        try {
            codec.write(kind, payload);
            codec.flush();
        } finally {
            writeLock.unlock();
        }
    }

    /**
     * Makes writes non-blocking. Written data may then be buffered on the heap until {@link
     * #drainSpill} is called.
     */
    void enableSpilling(SpillingSocket socket) {
        socket.enableSpilling();
        spillingSocket = socket;
    }

    /** Returns whether writes are non-blocking and all earlier data has reached the kernel. */
    boolean isWritable() {
        return spillingSocket != null && !spillingSocket.hasSpill() && !isClosed();
    }

    /** Waits until all spilled data has been written to the socket. */
    void drainSpill() throws IOException {
        if (spillingSocket != null) spillingSocket.drain();
    }

    /** Sets the read timeout in milliseconds; 0 disables it. */
    void setReadTimeout(int millis) throws IOException {
        pipe.setReadTimeout(millis);
    }

    boolean isClosed() {
        return closed.get();
    }

    /**
     * Waits for the peer to close the connection. Closing first could reset it and discard the last
     * frame.
     */
    void awaitPeerClose() {
        try {
            while (codec.discardInput()) {}
        } catch (IOException e) {
            // A reset also means that the peer has closed.
        }
    }

    /** Closes the connection immediately. */
    @Override
    public void close() {
        if (closed.compareAndSet(false, true)) pipe.close();
    }
}
