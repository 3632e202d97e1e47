package io.quorate.gateway;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Copies bytes between many pairs of connections on one selector thread, with one read and one
 * write per burst of data. The bytes are not inspected.
 *
 * <p>A slow receiver applies backpressure: at most one buffer of unwritten data is kept, and the
 * sender is not read until that buffer is flushed. The more such data is on the heap, the less is
 * read at a time, so that a further slow receiver costs as little as 1 KiB.
 */
final class RelayThread implements AutoCloseable {
    private static final int BUFFER_BYTES = 256 << 10;
    private static final int MAX_BUFFERS = 16;
    private static final int MIN_READ_BYTES = 1 << 10;

    /** The unwritten data on the heap at which reads have shrunk to their minimum. */
    private static final int HEAP_BUDGET_BYTES = 2 << 20;

    private final Selector selector;
    private final ArrayDeque<ByteBuffer> bufferPool = new ArrayDeque<>();
    private int allocatedBuffers;
    private final AtomicLong heapBytes = new AtomicLong();
    private final Runnable onPairClosed;
    private final Queue<List<SocketChannel>> pendingPairs = new ConcurrentLinkedQueue<>();
    private final Thread thread;
    private volatile boolean closed;

    /**
     * Starts the thread.
     *
     * @param onPairClosed called once for each pair that is added; must not block
     */
    RelayThread(String name, Runnable onPairClosed) throws IOException {
        this.onPairClosed = onPairClosed;
        selector = Selector.open();
        thread = Thread.ofPlatform().daemon().name(name).start(this::run);
    }

    /**
     * Takes ownership of two connected channels and relays between them until both directions are
     * closed. Thread-safe.
     */
    void add(SocketChannel client, SocketChannel server) {
        pendingPairs.add(List.of(client, server));
        selector.wakeup();
        // The relay thread may have exited before it saw this pair.
        if (closed) closePendingPairs();
    }

    /** Returns the number of direct buffers outside the pool. Call only after {@link #close}. */
    int buffersInUse() {
        return allocatedBuffers - bufferPool.size();
    }

    /** Returns the size of the unwritten data on the heap. */
    long heapBytes() {
        return heapBytes.get();
    }

    private void closePendingPairs() {
        for (var pair = pendingPairs.poll(); pair != null; pair = pendingPairs.poll()) {
            pair.forEach(RelayThread::closeQuietly);
            onPairClosed.run();
        }
    }

    /** Closes a connection that is being discarded. */
    static void closeQuietly(SocketChannel channel) {
        try {
            channel.close();
        } catch (IOException e) {
            // The descriptor is released even if close fails.
        }
    }

    private void run() {
        try {
            while (!closed) {
                selector.select(RelayThread::onReady);
                for (var pair = pendingPairs.poll(); pair != null; pair = pendingPairs.poll()) {
                    registerPair(pair);
                }
            }
            for (SelectionKey key : selector.keys()) {
                ((RelayConnection) key.attachment()).closeBoth();
            }
            closePendingPairs();
            selector.close();
        } catch (IOException e) {
            throw new IllegalStateException("the selector failed", e);
        }
    }

    private void registerPair(List<SocketChannel> pair) {
        RelayConnection client = new RelayConnection(pair.getFirst());
        RelayConnection server = new RelayConnection(pair.getLast());
        client.peer = server;
        server.peer = client;
        try {
            client.register();
            server.register();
        } catch (IOException e) {
            client.closeBoth();
        }
    }

    private ByteBuffer acquireBuffer() {
        if (bufferPool.isEmpty()) {
            allocatedBuffers++;
            return ByteBuffer.allocateDirect(BUFFER_BYTES);
        }
        return bufferPool.pop().clear();
    }

    private int readLimit() {
        return Math.clamp((HEAP_BUDGET_BYTES - heapBytes()) / 8, MIN_READ_BYTES, BUFFER_BYTES);
    }

    /**
     * Retains unwritten data. Once the pool is exhausted, the data is copied to the heap so that
     * the direct buffer can be reused.
     */
    private ByteBuffer retainUnwrittenData(ByteBuffer buffer) {
        if (allocatedBuffers < MAX_BUFFERS || !bufferPool.isEmpty()) return buffer;
        ByteBuffer copy = ByteBuffer.allocate(buffer.remaining()).put(buffer).flip();
        bufferPool.push(buffer);
        heapBytes.addAndGet(copy.capacity());
        return copy;
    }

    private static void onReady(SelectionKey key) {
        RelayConnection connection = (RelayConnection) key.attachment();
        try {
            if (key.isValid() && key.isWritable()) connection.flush();
            if (key.isValid() && key.isReadable()) connection.forward();
        } catch (IOException e) {
            connection.closeBoth();
        }
    }

    /** One connection of a relayed pair. */
    private final class RelayConnection {
        private static final ByteBuffer EMPTY = ByteBuffer.allocate(0);

        private final SocketChannel channel;

        @SuppressWarnings("NullAway.Init") // Set when the pair is created.
        private RelayConnection peer;

        @SuppressWarnings("NullAway.Init") // Set by register().
        private SelectionKey key;

        /** Data not yet written to this connection. */
        private ByteBuffer unwrittenData = EMPTY;

        /** Whether end of stream has been read from this connection. */
        private boolean inputClosed;

        /** Whether all data has been written to this connection and its output is shut down. */
        private boolean outputClosed;

        RelayConnection(SocketChannel channel) {
            this.channel = channel;
        }

        void register() throws IOException {
            channel.configureBlocking(false);
            key = channel.register(selector, SelectionKey.OP_READ, this);
        }

        /** Reads the available bytes and writes them to the peer. */
        void forward() throws IOException {
            ByteBuffer buffer = acquireBuffer().limit(readLimit());
            try {
                inputClosed = channel.read(buffer) < 0;
                buffer.flip();
                if (!inputClosed) peer.channel.write(buffer);
            } catch (IOException e) {
                bufferPool.push(buffer);
                throw e;
            }
            if (buffer.hasRemaining()) {
                peer.unwrittenData = retainUnwrittenData(buffer);
                peer.setInterest(SelectionKey.OP_WRITE, true);
                setInterest(SelectionKey.OP_READ, false);
                return;
            }
            bufferPool.push(buffer);
            if (inputClosed) {
                setInterest(SelectionKey.OP_READ, false);
                peer.shutdownOutputIfFlushed();
            }
        }

        /** Writes pending data, and resumes reading from the peer once all of it is written. */
        void flush() throws IOException {
            channel.write(unwrittenData);
            if (unwrittenData.hasRemaining()) return;
            releaseUnwrittenData();
            setInterest(SelectionKey.OP_WRITE, false);
            if (peer.inputClosed) {
                shutdownOutputIfFlushed();
            } else {
                peer.setInterest(SelectionKey.OP_READ, true);
            }
        }

        /**
         * Half-closes this connection once pending data is written. The other direction stays open.
         */
        private void shutdownOutputIfFlushed() throws IOException {
            if (unwrittenData.hasRemaining()) return;
            channel.shutdownOutput();
            outputClosed = true;
            if (peer.outputClosed) closeBoth();
        }

        private void setInterest(int operation, boolean enabled) {
            int currentOps = key.interestOps();
            key.interestOps(enabled ? currentOps | operation : currentOps & ~operation);
        }

        void closeBoth() {
            if (!channel.isOpen()) return;
            close();
            peer.close();
            onPairClosed.run();
        }

        private void close() {
            releaseUnwrittenData();
            closeQuietly(channel);
        }

        private void releaseUnwrittenData() {
            if (unwrittenData.isDirect()) {
                bufferPool.push(unwrittenData);
            } else {
                heapBytes.addAndGet(-unwrittenData.capacity());
            }
            unwrittenData = EMPTY;
        }
    }

    @Override
    public void close() {
        closed = true;
        selector.wakeup();
        try {
            thread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
