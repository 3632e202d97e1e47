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

/**
 * Carries bytes between pairs of connections, in one thread for very many of them: one wait for the
 * system, one read and one write for what a client or a server sends at once. Nothing is looked
 * into (GT-09).
 *
 * <p>A reader that is slower than its sender stops it: what it has not taken yet is kept, at most
 * one buffer, and nothing more is read until it is gone.
 */
final class RelayThread implements AutoCloseable {
    private static final int BUFFER_BYTES = 256 << 10;
    private static final int MAX_BUFFERS = 16;

    private final Selector selector;
    private final ArrayDeque<ByteBuffer> bufferPool = new ArrayDeque<>();
    private int allocatedBuffers;
    private final Queue<List<SocketChannel>> pendingPairs = new ConcurrentLinkedQueue<>();
    private final Thread thread;
    private volatile boolean closed;

    RelayThread(String name) throws IOException {
        selector = Selector.open();
        thread = Thread.ofPlatform().daemon().name(name).start(this::run);
    }

    /** Takes over two connected channels, and closes them when their time has come. */
    void add(SocketChannel client, SocketChannel server) {
        pendingPairs.add(List.of(client, server));
        selector.wakeup();
    }

    private void run() {
        try {
            while (!closed) {
                selector.select(RelayThread::onReady);
                for (var pair = pendingPairs.poll(); pair != null; pair = pendingPairs.poll()) {
                    acquire(pair);
                }
            }
            for (SelectionKey key : selector.keys()) ((Side) key.attachment()).closeBoth();
            selector.close();
        } catch (IOException e) {
            throw new IllegalStateException("the system gives no word of connections", e);
        }
    }

    private void acquire(List<SocketChannel> pair) {
        Side client = new Side(pair.getFirst());
        Side server = new Side(pair.getLast());
        client.peer = server;
        server.peer = client;
        try {
            client.register();
            server.register();
        } catch (IOException e) {
            client.closeBoth();
        }
    }

    private ByteBuffer acquire() {
        if (bufferPool.isEmpty()) {
            allocatedBuffers++;
            return ByteBuffer.allocateDirect(BUFFER_BYTES);
        }
        return bufferPool.pop().clear();
    }

    /** A few slow readers keep the buffer as it is, many get a copy of what is left. */
    private ByteBuffer retain(ByteBuffer buffer) {
        if (allocatedBuffers < MAX_BUFFERS || !bufferPool.isEmpty()) return buffer;
        ByteBuffer copy = ByteBuffer.allocate(buffer.remaining()).put(buffer).flip();
        bufferPool.push(buffer);
        return copy;
    }

    private static void onReady(SelectionKey key) {
        Side side = (Side) key.attachment();
        try {
            if (key.isValid() && key.isWritable()) side.flush();
            if (key.isValid() && key.isReadable()) side.forward();
        } catch (IOException e) {
            side.closeBoth();
        }
    }

    /** One of the two connections of a pair. */
    private final class Side {
        private static final ByteBuffer EMPTY = ByteBuffer.allocate(0);

        private final SocketChannel channel;
        private Side peer;
        private SelectionKey key;

        /** What this end has not taken yet. */
        private ByteBuffer unwritten = EMPTY;

        /** Whether this end sends no more. */
        private boolean inputClosed;

        /** Whether it has got all that there will be for it. */
        private boolean outputClosed;

        Side(SocketChannel channel) {
            this.channel = channel;
        }

        void register() throws IOException {
            channel.configureBlocking(false);
            key = channel.register(selector, SelectionKey.OP_READ, this);
        }

        /** Reads what has come here and writes it to the other end. */
        void forward() throws IOException {
            ByteBuffer buffer = acquire();
            if (channel.read(buffer) < 0) {
                bufferPool.push(buffer);
                inputClosed = true;
                setInterest(SelectionKey.OP_READ, false);
                peer.shutdownOutputIfFlushed();
                return;
            }
            buffer.flip();
            peer.channel.write(buffer);
            if (buffer.hasRemaining()) {
                peer.unwritten = retain(buffer);
                peer.setInterest(SelectionKey.OP_WRITE, true);
                setInterest(SelectionKey.OP_READ, false);
            } else {
                bufferPool.push(buffer);
            }
        }

        /** Writes on; when all is gone the other end may send again. */
        void flush() throws IOException {
            channel.write(unwritten);
            if (unwritten.hasRemaining()) return;
            if (unwritten.isDirect()) bufferPool.push(unwritten);
            unwritten = EMPTY;
            setInterest(SelectionKey.OP_WRITE, false);
            if (peer.inputClosed) {
                shutdownOutputIfFlushed();
            } else {
                peer.setInterest(SelectionKey.OP_READ, true);
            }
        }

        /** Nothing more comes for this end: it hears of that, and may go on sending. */
        private void shutdownOutputIfFlushed() throws IOException {
            if (unwritten.hasRemaining()) return;
            channel.shutdownOutput();
            outputClosed = true;
            if (peer.outputClosed) closeBoth();
        }

        private void setInterest(int operation, boolean enabled) {
            int current = key.interestOps();
            key.interestOps(enabled ? current | operation : current & ~operation);
        }

        void closeBoth() {
            close();
            peer.close();
        }

        private void close() {
            try {
                channel.close();
            } catch (IOException e) {
                // Nothing is left to be done with it.
            }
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
