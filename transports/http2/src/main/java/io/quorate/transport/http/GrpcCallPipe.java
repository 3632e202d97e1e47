package io.quorate.transport.http;

import io.quorate.transport.common.framed.Pipe;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.SocketTimeoutException;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.Objects;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Adapts a bidirectional gRPC call to a pair of blocking byte streams. Only a few chunks are
 * requested ahead of the reader, so HTTP/2 flow control applies backpressure to the sender.
 */
final class GrpcCallPipe implements Pipe {
    /** The maximum number of chunks buffered for the reader. */
    static final int PREFETCH_CHUNKS = 8;

    static final int CHUNK_BYTES = 64 << 10;

    private static final byte[] EMPTY = {};

    private final ReentrantLock lock = new ReentrantLock();
    private final Condition stateChanged = lock.newCondition();
    private final Call call;
    private final InputStream in = new CallInputStream();
    private final OutputStream out = new CallOutputStream();
    // Guarded by lock.
    private final Deque<byte[]> chunks = new ArrayDeque<>();
    private boolean inputCompleted;
    private @Nullable String failureReason;
    private volatile int timeoutMillis;

    GrpcCallPipe(Call call) {
        this.call = call;
    }

    /** The underlying client or server call. */
    interface Call {
        /** Sends a chunk and takes ownership of it. Blocks while the send buffer is full. */
        void send(byte[] chunk);

        /** Requests more inbound chunks. */
        void request(int chunkCount);

        /** Aborts the connection. Idempotent. */
        void abort();
    }

    /** Queues a received chunk. The call delivers no more than were requested. */
    void onChunk(byte[] chunk) {
        lock.lock();
        try {
            chunks.add(chunk);
            stateChanged.signalAll();
        } finally {
            lock.unlock();
        }
    }

    /** Signals that the peer has finished sending. */
    void onCompleted() {
        lock.lock();
        try {
            inputCompleted = true;
            stateChanged.signalAll();
        } finally {
            lock.unlock();
        }
    }

    /** Signals that the call has failed. Only the first reason is kept. */
    void onFailure(String reason) {
        lock.lock();
        try {
            if (failureReason == null) failureReason = reason;
            stateChanged.signalAll();
        } finally {
            lock.unlock();
        }
    }

    @Override
    public InputStream in() {
        return in;
    }

    @Override
    public OutputStream out() {
        return out;
    }

    @Override
    public void setReadTimeout(int millis) {
        timeoutMillis = millis;
    }

    @Override
    public void close() {
        onFailure("closed");
        call.abort();
    }

    /** Waits for the next chunk. Returns an empty array at the end of the stream. */
    private byte[] nextChunk() throws IOException {
        lock.lock();
        try {
            int millis = timeoutMillis;
            long remainingNanos = millis == 0 ? Long.MAX_VALUE : millis * 1_000_000L;
            while (chunks.isEmpty() && !inputCompleted && failureReason == null) {
                if (remainingNanos <= 0) {
                    throw new SocketTimeoutException("read timed out after " + millis + " ms");
                }
                remainingNanos = stateChanged.awaitNanos(remainingNanos);
            }
            // Data received before a failure is still delivered.
            if (!chunks.isEmpty()) return chunks.poll();
            if (failureReason != null) throw new IOException(failureReason);
            return EMPTY;
        } catch (InterruptedException e) {
            throw new AssertionError("unexpected interrupt", e);
        } finally {
            lock.unlock();
        }
    }

    private void requireOpen() throws IOException {
        lock.lock();
        try {
            if (failureReason != null) throw new IOException(failureReason);
        } finally {
            lock.unlock();
        }
    }

    private final class CallInputStream extends InputStream {
        private byte[] chunk = EMPTY;
        private int position;

        @Override
        public int read() throws IOException {
            return fill() ? chunk[position++] & 0xff : -1;
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            Objects.checkFromIndexSize(offset, length, target.length);
            if (length == 0) return 0;
            if (!fill()) return -1;
            int count = Math.min(length, chunk.length - position);
            System.arraycopy(chunk, position, target, offset, count);
            position += count;
            return count;
        }

        @Override
        public int available() {
            return chunk.length - position;
        }

        private boolean fill() throws IOException {
            while (position == chunk.length) {
                byte[] next = nextChunk();
                if (next.length == 0) return false;
                chunk = next;
                position = 0;
                call.request(1);
            }
            return true;
        }
    }

    private final class CallOutputStream extends OutputStream {
        @Override
        public void write(int b) throws IOException {
            write(new byte[] {(byte) b}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            Objects.checkFromIndexSize(offset, length, bytes.length);
            for (int written = 0; written < length; ) {
                int count = Math.min(CHUNK_BYTES, length - written);
                int from = offset + written;
                requireOpen();
                call.send(Arrays.copyOfRange(bytes, from, from + count));
                written += count;
            }
            // The call silently drops chunks once it has failed, so check again after the last
            // chunk.
            requireOpen();
        }
    }
}
