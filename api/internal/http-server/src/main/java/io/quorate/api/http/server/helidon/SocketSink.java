package io.quorate.api.http.server.helidon;

import io.helidon.common.buffers.BufferData;
import io.helidon.common.socket.HelidonSocket;
import io.quorate.api.http.http2.ByteSink;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.UncheckedIOException;

/**
 * A {@link ByteSink} that writes to a Helidon socket, and that unblocks the reader thread when
 * closed. Thread-safe.
 */
public final class SocketSink implements ByteSink {
    private final HelidonSocket socket;
    private @Nullable Thread readerThread;
    private boolean writing;
    private boolean closed;

    public SocketSink(HelidonSocket socket) {
        this.socket = socket;
    }

    /** Returns whether neither this sink nor its socket has been closed. */
    public synchronized boolean isOpen() {
        return !closed && socket.isConnected();
    }

    public synchronized void setReaderThread(Thread thread) {
        readerThread = thread;
    }

    public synchronized void clearReaderThread() {
        readerThread = null;
        // Clears an interrupt from close(), so that it does not affect the thread's next work.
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
            if (socket instanceof ClientSocket clientSocket) {
                clientSocket.write(bytes, offset, length);
            } else {
                socket.write(BufferData.create(bytes, offset, length));
            }
        } catch (UncheckedIOException e) {
            throw e.getCause();
        } finally {
            synchronized (this) {
                writing = false;
            }
        }
    }

    @Override
    public void closeOutput() {
        if (socket instanceof ClientSocket clientSocket) clientSocket.closeOutput();
        else close();
    }

    /**
     * Closes the socket. Closing Helidon's TLS socket would wait for a blocked write, so while a
     * write to one is in progress the reader thread is interrupted instead, which closes the
     * underlying channel.
     */
    @Override
    public void close() {
        synchronized (this) {
            if (closed) {
                return;
            }
            closed = true;
            if (writing && !(socket instanceof ClientSocket)) {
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
                    .log(System.Logger.Level.TRACE, "connection already closed by the client", e);
        }
    }
}
