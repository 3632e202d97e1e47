package io.quorate.transport.common.framed;

import io.quorate.api.common.MemberScope;
import io.quorate.api.tls.ChannelSocket;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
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
 * A socket with optionally non-blocking writes. Bytes that the kernel does not accept immediately
 * are spilled to the heap until a thread calls {@link #drain}. The socket sits below TLS, so TLS
 * writes do not block either. Writers must bound the spill by not writing while there is one.
 *
 * <p>One thread may read and one may drain; any thread may write or close.
 */
final class SpillingSocket extends ChannelSocket {
    /**
     * The maximum size of one write. The JDK copies the whole buffer off the heap on each write,
     * however little the kernel accepts.
     */
    private static final int MAX_WRITE_BYTES = 128 << 10;

    /** The maximum plaintext of a record (RFC 8446, section 5.1). */
    private static final int TLS_RECORD_BYTES = 16 << 10;

    private final Selector readSelector;
    private final Selector writeSelector;

    // Guarded by itself.
    private final Deque<ByteBuffer> spill = new ArrayDeque<>();

    // Guarded by spill. The gathered bytes follow the spilled ones, and exist only while gathering.
    private ByteBuffer gathered = ByteBuffer.allocate(0);
    private boolean gathering;

    private volatile boolean blockingWrites = true;

    /**
     * Wraps a channel.
     *
     * @param channel a connected channel, which this socket owns even if the constructor fails
     */
    SpillingSocket(SocketChannel channel) throws IOException {
        super(channel);
        Selector newReadSelector = null;
        Selector newWriteSelector = null;
        try {
            newReadSelector = Selector.open();
            newWriteSelector = Selector.open();
            channel.configureBlocking(false);
            channel.register(newReadSelector, SelectionKey.OP_READ);
            channel.register(newWriteSelector, SelectionKey.OP_WRITE);
        } catch (IOException e) {
            try (channel;
                    var _ = newReadSelector;
                    var _ = newWriteSelector) {
                throw e;
            }
        }
        readSelector = newReadSelector;
        writeSelector = newWriteSelector;
    }

    /** Makes writes non-blocking. Until then they block as usual, which handshakes rely on. */
    void enableSpilling() {
        blockingWrites = false;
    }

    boolean hasSpill() {
        synchronized (spill) {
            return !spill.isEmpty();
        }
    }

    /** Waits until all spilled bytes are written or the socket is closed. */
    void drain() throws IOException {
        while (!tryWriteSpill()) await(writeSelector, 0);
    }

    @Override
    protected void write(ByteBuffer bytes) throws IOException {
        synchronized (spill) {
            if (bytes.remaining() > gathered.remaining()) writeGathered();
            if (gathering && bytes.remaining() <= gathered.remaining()) gathered.put(bytes);
            else writeOrSpill(bytes);
        }
        if (blockingWrites) drain();
    }

    private void writeOrSpill(ByteBuffer bytes) throws IOException {
        if (spill.isEmpty() && tryWrite(bytes)) return;
        spill.add(ByteBuffer.allocate(bytes.remaining()).put(bytes).flip());
    }

    private void writeGathered() throws IOException {
        if (gathered.position() == 0) return;
        writeOrSpill(gathered.flip());
        gathered.clear();
    }

    /**
     * Returns a stream that sends the TLS records of a large write with few system calls. The JDK
     * writes each record separately, and each write wakes the receiver.
     *
     * @param tlsOut the output of the TLS socket that is layered over this one
     */
    OutputStream gatherRecords(OutputStream tlsOut) {
        return new FilterOutputStream(tlsOut) {
            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                if (length <= TLS_RECORD_BYTES || blockingWrites) {
                    out.write(bytes, offset, length);
                    return;
                }
                startGathering();
                // After a failure the connection is closed, so nothing needs to be sent.
                out.write(bytes, offset, length);
                finishGathering();
            }
        };
    }

    private void startGathering() {
        synchronized (spill) {
            if (gathered.capacity() == 0) gathered = ByteBuffer.allocate(MAX_WRITE_BYTES);
            gathering = true;
        }
    }

    private void finishGathering() throws IOException {
        synchronized (spill) {
            gathering = false;
            writeGathered();
        }
    }

    private boolean tryWriteSpill() throws IOException {
        synchronized (spill) {
            while (!spill.isEmpty() && tryWrite(spill.peek())) spill.remove();
            return spill.isEmpty();
        }
    }

    /** Writes without blocking, and returns whether the kernel accepted all bytes. */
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
        long startNanos = System.nanoTime();
        while (true) {
            int count = getChannel().read(target);
            if (count != 0) return count;
            long remainingMillis =
                    timeout - TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
            if (timeout > 0 && remainingMillis <= 0) {
                throw new SocketTimeoutException("read timed out after " + timeout + " ms");
            }
            await(readSelector, timeout > 0 ? remainingMillis : 0);
        }
    }

    /** Waits until the channel is ready. A timeout of 0 waits indefinitely. */
    private static void await(Selector selector, long timeoutMillis) throws IOException {
        try {
            selector.select(key -> {}, timeoutMillis);
        } catch (ClosedSelectorException e) {
            throw new ClosedChannelException();
        }
    }

    /**
     * Closes the socket. The selectors are closed asynchronously, because closing a selector waits
     * for the threads that use it, and the Raft thread may call this method.
     */
    @Override
    public void close() throws IOException {
        MemberScope.virtualThread().name("peer-close").start(this::closeSelectors);
        super.close();
    }

    /** Wakes the waiting threads and lets the channel finish closing. */
    private void closeSelectors() {
        try (readSelector) {
            writeSelector.close();
        } catch (IOException e) {
            // The selectors are unusable either way.
        }
    }
}
