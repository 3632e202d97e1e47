package io.quorate.api.http.server.helidon;

import io.helidon.common.buffers.BufferData;
import io.helidon.common.socket.HelidonSocket;
import io.quorate.api.http.http2.ByteSink;

import java.io.IOException;
import java.io.UncheckedIOException;

/** Helidon's socket as a sink, and the way to end the reader's wait on it. */
public final class SocketSink implements ByteSink {
    private final HelidonSocket socket;
    private Thread readerThread;
    private boolean writing;
    private boolean closed;

    public SocketSink(HelidonSocket socket) {
        this.socket = socket;
    }

    public synchronized void setReaderThread(Thread thread) {
        readerThread = thread;
    }

    public synchronized void readingEnded() {
        readerThread = null;
        // A late interrupt belongs to the socket, not to what this thread does next.
        Thread.interrupted();
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        synchronized (this) {
            if (closed) {
                throw new IOException("closed");
            }
            writing = true;
        }
        try {
            socket.write(BufferData.create(bytes, offset, length));
        } catch (UncheckedIOException e) {
            throw e.getCause();
        } finally {
            synchronized (this) {
                writing = false;
            }
        }
    }

    /**
     * Closes the socket. While a write is stuck in it a TLS socket cannot be closed, it waits for
     * that write; then the reader is interrupted in its read, which closes the channel below.
     */
    @Override
    public void close() {
        synchronized (this) {
            if (closed) {
                return;
            }
            closed = true;
            if (writing) {
                if (readerThread != null) {
                    readerThread.interrupt();
                }
                return;
            }
        }
        try {
            socket.close();
        } catch (UncheckedIOException e) {
            System.getLogger("io.quorate.api.http.server")
                    .log(System.Logger.Level.TRACE, "the client was faster", e);
        }
    }
}
