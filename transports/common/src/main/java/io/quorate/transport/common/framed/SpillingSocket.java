package io.quorate.transport.common.framed;

import io.quorate.api.tls.ChannelSocket;

import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.ClosedSelectorException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;

/**
 * A socket whose writes can be told not to wait: what the system does not take at once is spilled
 * to the heap, until a thread that may wait calls {@link #drain}. It lies below TLS, so writes
 * through TLS do not wait either. Writers bound the spill, by writing no more while there is one.
 *
 * <p>One thread may read and one may drain, while any thread writes or closes.
 */
final class SpillingSocket extends ChannelSocket {
    /**
     * The JDK copies all that a write is given out of the heap, however little the system takes.
     */
    private static final int MAX_WRITE_BYTES = 128 << 10;

    private final Selector readable;
    private final Selector writable;

    // Guarded by itself.
    private final Deque<ByteBuffer> spill = new ArrayDeque<>();

    private volatile boolean blockingWrites = true;

    /**
     * @param channel connected; belongs to this socket from now on, also when this fails
     */
    SpillingSocket(SocketChannel channel) throws IOException {
        super(channel);
        Selector reads = null;
        Selector writes = null;
        try {
            reads = Selector.open();
            writes = Selector.open();
            channel.configureBlocking(false);
            channel.register(reads, SelectionKey.OP_READ);
            channel.register(writes, SelectionKey.OP_WRITE);
        } catch (IOException e) {
            try (channel;
                    var _ = reads;
                    var _ = writes) {
                throw e;
            }
        }
        readable = reads;
        writable = writes;
    }

    /** Until this is called, writes wait as those of any socket do, which handshakes rely on. */
    void enableSpilling() {
        blockingWrites = false;
    }

    boolean hasSpill() {
        synchronized (spill) {
            return !spill.isEmpty();
        }
    }

    /** Waits until the system has taken all that was written, or the socket is closed. */
    void drain() throws IOException {
        while (!tryWriteSpill()) await(writable, 0);
    }

    @Override
    protected void write(ByteBuffer bytes) throws IOException {
        synchronized (spill) {
            if (spill.isEmpty() && tryWrite(bytes)) return;
            spill.add(ByteBuffer.allocate(bytes.remaining()).put(bytes).flip());
        }
        if (blockingWrites) drain();
    }

    private boolean tryWriteSpill() throws IOException {
        synchronized (spill) {
            while (!spill.isEmpty() && tryWrite(spill.peek())) spill.remove();
            return spill.isEmpty();
        }
    }

    /** Whether the system took all. */
    private boolean tryWrite(ByteBuffer bytes) throws IOException {
        int end = bytes.limit();
        while (bytes.hasRemaining()) {
            bytes.limit(bytes.position() + Math.min(bytes.remaining(), MAX_WRITE_BYTES));
            int written = getChannel().write(bytes);
            bytes.limit(end);
            if (written == 0) return false;
        }
        return true;
    }

    @Override
    protected int read(ByteBuffer target) throws IOException {
        int timeout = getSoTimeout();
        long begin = System.nanoTime();
        while (true) {
            int count = getChannel().read(target);
            if (count != 0) return count;
            long remainingMillis =
                    timeout - TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begin);
            if (timeout > 0 && remainingMillis <= 0) {
                throw new SocketTimeoutException("nothing came in " + timeout + " ms");
            }
            await(readable, timeout > 0 ? remainingMillis : 0);
        }
    }

    private static void await(Selector selector, long millisOrZero) throws IOException {
        try {
            selector.select(key -> {}, millisOrZero);
        } catch (ClosedSelectorException e) {
            throw new ClosedChannelException();
        }
    }

    /**
     * Does not wait, as to close a selector does for the thread in it: raft's thread may call this.
     */
    @Override
    public void close() throws IOException {
        Thread.ofVirtual().name("peer-close").start(this::closeSelectors);
        super.close();
    }

    /** Ends the waits, and lets the system close the channel. */
    private void closeSelectors() {
        try (readable) {
            writable.close();
        } catch (IOException e) {
            // They are of no use any more, which is all that was wanted.
        }
    }
}
