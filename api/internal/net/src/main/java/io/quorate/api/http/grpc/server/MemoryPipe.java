package io.quorate.api.http.grpc.server;

import io.quorate.api.http.http2.ByteSink;

import java.util.Arrays;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;

/**
 * One direction of a connection within the process, for one writer at a time and one reader. It
 * buffers at most two writes, and ignores interrupts. Any thread may close it.
 */
final class MemoryPipe implements ByteSink, AutoCloseable {
    private static final byte[] END = {};

    private final Queue<byte[]> chunks = new ConcurrentLinkedQueue<>();
    private final Semaphore readable = new Semaphore(0);
    private final Semaphore writable = new Semaphore(2);
    private volatile boolean closed;

    /** Discards the bytes once closed. An error would make the writer drop its unread input. */
    @Override
    public void write(byte[] bytes, int offset, int length) {
        if (closed || length == 0) return;
        writable.acquireUninterruptibly();
        chunks.add(Arrays.copyOfRange(bytes, offset, offset + length));
        readable.release();
    }

    /** Waits for the next write. Returns an empty array once the pipe is closed and drained. */
    byte[] read() {
        if (!closed) readable.acquireUninterruptibly();
        byte[] chunk = chunks.poll();
        writable.release();
        return Objects.requireNonNullElse(chunk, END);
    }

    @Override
    public void close() {
        closed = true;
        readable.release();
        writable.release();
    }
}
