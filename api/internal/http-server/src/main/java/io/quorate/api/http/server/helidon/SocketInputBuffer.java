package io.quorate.api.http.server.helidon;

import io.helidon.common.buffers.DataReader;
import io.helidon.common.socket.HelidonSocket;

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

    private byte[] bytes = {};
    private int position;
    private int limit;

    public SocketInputBuffer(HelidonSocket socket, DataReader prefetchReader) {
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
     * @return false at end of stream, because the client disconnected or the connection was closed
     */
    public boolean fill() {
        byte[] chunk = readChunk();
        if (chunk == null) {
            return false;
        }
        if (position == limit) {
            bytes = chunk;
            position = 0;
            limit = chunk.length;
            return true;
        }
        byte[] combinedBytes = Arrays.copyOfRange(bytes, position, limit + chunk.length);
        System.arraycopy(chunk, 0, combinedBytes, limit - position, chunk.length);
        limit = combinedBytes.length;
        position = 0;
        bytes = combinedBytes;
        return true;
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
