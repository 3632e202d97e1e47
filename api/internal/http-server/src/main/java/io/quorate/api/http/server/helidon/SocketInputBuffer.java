package io.quorate.api.http.server.helidon;

import io.helidon.common.buffers.DataReader;
import io.helidon.common.socket.HelidonSocket;
import io.quorate.api.http.memory.BufferCharge;

import org.jspecify.annotations.Nullable;

import java.io.UncheckedIOException;
import java.util.Arrays;

/**
 * Buffers the bytes that have been read from a connection but not consumed yet. Confined to the
 * reader thread.
 */
public final class SocketInputBuffer {
    private final HelidonSocket socket;

    /** Holds the bytes that were read during protocol detection. */
    private final DataReader prefetchReader;

    private final @Nullable BufferCharge charge;

    private byte[] bytes = {};
    private int position;
    private int limit;
    private volatile boolean filling;

    /**
     * Creates a buffer.
     *
     * @param charge is resized with the buffer; null if the reader never blocks on buffered input
     */
    public SocketInputBuffer(
            HelidonSocket socket, DataReader prefetchReader, @Nullable BufferCharge charge) {
        this.charge = charge;
        this.socket = socket;
        this.prefetchReader = prefetchReader;
    }

    /**
     * Returns the buffer. Unconsumed bytes lie between {@link #position()} and {@link #limit()}.
     * The array and both offsets are valid until the next {@link #fill}.
     */
    public byte[] bytes() {
        return bytes;
    }

    public int position() {
        return position;
    }

    public int limit() {
        return limit;
    }

    public int available() {
        return limit - position;
    }

    public void consume(int count) {
        position += count;
    }

    /**
     * Blocks until more bytes arrive, and appends them.
     *
     * @return false at end of stream, because the client disconnected or the connection was closed,
     *     or if the server has no memory for the bytes
     */
    public boolean fill() {
        // Drops the consumed bytes first, so that an idle connection does not retain them.
        if (position > 0) setBytes(Arrays.copyOfRange(bytes, position, limit));
        filling = true;
        byte[] chunk = readChunk();
        filling = false;
        if (chunk == null) {
            return false;
        }
        if (limit == 0) {
            return setBytes(chunk);
        }
        byte[] combinedBytes = Arrays.copyOf(bytes, limit + chunk.length);
        System.arraycopy(chunk, 0, combinedBytes, limit, chunk.length);
        return setBytes(combinedBytes);
    }

    /** Returns whether {@link #fill} is waiting for the client. Any thread may call it. */
    public boolean isFilling() {
        return filling;
    }

    private boolean setBytes(byte[] newBytes) {
        bytes = newBytes;
        position = 0;
        limit = newBytes.length;
        return charge == null || charge.tryResize(limit);
    }

    private byte @Nullable [] readChunk() {
        int prefetchedBytes = prefetchReader.available();
        if (prefetchedBytes > 0) {
            return prefetchReader.readBytes(prefetchedBytes);
        }
        try {
            return socket.get();
        } catch (UncheckedIOException e) {
            // A reset by the client and a local close both count as end of stream.
            return null;
        }
    }
}
