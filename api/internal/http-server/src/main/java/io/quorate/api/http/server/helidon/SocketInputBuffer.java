package io.quorate.api.http.server.helidon;

import io.helidon.common.buffers.DataReader;
import io.helidon.common.socket.HelidonSocket;

import java.io.UncheckedIOException;
import java.util.Arrays;

/** What a client of a connection sends, as far as it was not taken yet. For the reader's thread. */
public final class SocketInputBuffer {
    private final HelidonSocket socket;

    /** What Helidon has read to find out what the connection speaks. */
    private final DataReader prefetched;

    private byte[] bytes = {};
    private int from;
    private int to;

    public SocketInputBuffer(HelidonSocket socket, DataReader prefetched) {
        this.socket = socket;
        this.prefetched = prefetched;
    }

    /** Holds what can be taken, from {@link #from()} to {@link #to()}, until the next read. */
    public byte[] bytes() {
        return bytes;
    }

    public int from() {
        return from;
    }

    public int to() {
        return to;
    }

    public int available() {
        return to - from;
    }

    public void consume(int count) {
        from += count;
    }

    /**
     * Waits for more bytes behind those that are there.
     *
     * @return false when none will come: the client has gone, or the connection was closed
     */
    public boolean fill() {
        byte[] chunk = readChunk();
        if (chunk == null) {
            return false;
        }
        if (from == to) {
            bytes = chunk;
            from = 0;
            to = chunk.length;
            return true;
        }
        byte[] joined = Arrays.copyOfRange(bytes, from, to + chunk.length);
        System.arraycopy(chunk, 0, joined, to - from, chunk.length);
        to = joined.length;
        from = 0;
        bytes = joined;
        return true;
    }

    private byte[] readChunk() {
        int prefetchedBytes = prefetched.available();
        if (prefetchedBytes > 0) {
            return prefetched.readBytes(prefetchedBytes);
        }
        try {
            return socket.get();
        } catch (UncheckedIOException e) {
            // A client that resets its connection, or our own close: both are the end, no error.
            return null;
        }
    }
}
