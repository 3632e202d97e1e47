package io.quorate.gateway;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.util.concurrent.Semaphore;

/**
 * Copies bytes between pairs of connections without inspecting them, on one virtual thread for each
 * direction. Thread-safe.
 *
 * <p>An idle direction holds no buffer. A slow receiver applies backpressure: the sender is not
 * read until the previous data is written. Large buffers share one budget; while it is exhausted, a
 * further slow receiver costs only {@link #SMALL_BUFFER_BYTES}.
 */
final class Relay {
    static final int BUDGET_BYTES = 4 << 20;
    private static final int LARGE_BUFFER_BYTES = 128 << 10;
    private static final int SMALL_BUFFER_BYTES = 1 << 10;

    private final Semaphore budget = new Semaphore(BUDGET_BYTES);

    /**
     * Relays until both directions have ended. The end of one is passed on as a half-close; a
     * failure closes both connections.
     */
    void run(Socket client, Socket server) throws InterruptedException {
        Thread responses = Thread.startVirtualThread(() -> copy(server, client));
        copy(client, server);
        responses.join();
    }

    /** Returns the bytes of large buffers that are in use. */
    int bufferedBytes() {
        return BUDGET_BYTES - budget.availablePermits();
    }

    private void copy(Socket from, Socket to) {
        try {
            InputStream in = from.getInputStream();
            OutputStream out = to.getOutputStream();
            for (int first = in.read(); first >= 0; first = in.read()) {
                copyAvailable(first, in, out);
            }
            to.shutdownOutput();
        } catch (IOException e) {
            closeQuietly(from);
            closeQuietly(to);
        }
    }

    /** Writes a byte together with those that have arrived after it. */
    private void copyAvailable(int first, InputStream in, OutputStream out) throws IOException {
        int size = Math.min(1 + in.available(), LARGE_BUFFER_BYTES);
        boolean isLarge = size > SMALL_BUFFER_BYTES && budget.tryAcquire(size);
        try {
            byte[] buffer = new byte[isLarge ? size : Math.min(size, SMALL_BUFFER_BYTES)];
            buffer[0] = (byte) first;
            out.write(buffer, 0, 1 + in.readNBytes(buffer, 1, buffer.length - 1));
        } finally {
            if (isLarge) budget.release(size);
        }
    }

    /** Closes a connection that is being discarded. */
    static void closeQuietly(Closeable connection) {
        try {
            connection.close();
        } catch (IOException e) {
            // The descriptor is released even if close fails.
        }
    }
}
