package io.quorate.transport.hazelcast;

import static java.util.Objects.requireNonNull;

import com.hazelcast.cluster.Member;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * One end of a connection over topics, exposed as a socket. Topics have no backpressure, so a
 * writer blocks once {@link #WINDOW_BYTES} are unread. Data frames have sequence numbers, and a gap
 * breaks the connection.
 */
final class TopicSocket extends Socket {
    /** The flow-control window in each direction. */
    static final int WINDOW_BYTES = 4 << 20;

    /** The maximum payload of a frame, so that frames of other connections can interleave. */
    private static final int MAX_FRAME_PAYLOAD_BYTES = 128 << 10;

    private final TopicNetwork network;
    private final InputStream in = new SocketInputStream();
    private final OutputStream out = new SocketOutputStream();
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition stateChanged = lock.newCondition();
    private final Deque<ByteBuffer> receiveBuffer = new ArrayDeque<>();
    private long id;
    private @Nullable String peerTopic;
    private @Nullable UUID peerUuid;
    private @Nullable SocketAddress remoteAddress;
    private int timeoutMillis;
    private int nextSendSequence;
    private int nextReceiveSequence;

    /** The number of bytes sent for which the peer has not yet returned credit. */
    private int unacknowledgedBytes;

    /** The number of bytes read for which this end has not yet returned credit. */
    private int uncreditedBytes;

    private boolean peerClosed;
    private @Nullable String failureReason;
    private volatile boolean closed;

    /** Creates an unconnected client socket. */
    TopicSocket(TopicNetwork network) {
        this.network = network;
    }

    /**
     * Creates an accepted socket.
     *
     * @param peerTopic the topic of the other end
     */
    TopicSocket(TopicNetwork network, long id, String peerTopic, Member from) {
        this.network = network;
        this.id = id;
        this.peerTopic = peerTopic;
        this.peerUuid = from.getUuid();
        this.remoteAddress = from.getSocketAddress();
    }

    @Override
    public void connect(SocketAddress address, int millis) throws IOException {
        InetSocketAddress target = (InetSocketAddress) address;
        String targetAddress =
                TopicNetwork.canonicalAddress(target.getHostString(), target.getPort());
        lock.lock();
        try {
            remoteAddress = address;
            id = network.openConnection(this, targetAddress);
            long remainingNanos = TimeUnit.MILLISECONDS.toNanos(millis);
            while (peerTopic == null && !closed && remainingNanos > 0) {
                remainingNanos = awaitStateChange(remainingNanos);
            }
            if (closed) throw new SocketException("Socket closed");
            if (peerTopic != null) return;
        } finally {
            lock.unlock();
        }
        throw new SocketTimeoutException(
                "no member is listening as "
                        + targetAddress
                        + " in the Hazelcast cluster; if that member uses this transport, check"
                        + " hazelcast.members and hazelcast.cluster-name");
    }

    /** Handles a frame on a Hazelcast event thread. */
    void handleFrame(Frame frame, Member from) {
        lock.lock();
        try {
            switch (frame.kind()) {
                case OPENED -> {
                    // If two members listen under the same name, the first reply wins.
                    if (peerTopic != null) return;
                    peerTopic = frame.text();
                    peerUuid = from.getUuid();
                }
                case DATA -> {
                    if (frame.content().getInt() != nextReceiveSequence++) {
                        failureReason = "a frame was lost";
                    }
                    receiveBuffer.add(frame.content());
                }
                case READ -> unacknowledgedBytes -= frame.content().getInt();
                case CLOSED -> peerClosed = true;
                case OPEN -> throw new AssertionError("OPEN frames are handled by TopicNetwork");
            }
            stateChanged.signalAll();
        } finally {
            lock.unlock();
        }
    }

    /** Breaks the connection if its peer is the given Hazelcast member. */
    void onMemberLeft(UUID memberUuid) {
        lock.lock();
        try {
            if (!memberUuid.equals(peerUuid)) return;
            failureReason = "the other member has left the Hazelcast cluster";
            stateChanged.signalAll();
        } finally {
            lock.unlock();
        }
    }

    private long awaitStateChange(long nanos) throws IOException {
        try {
            return stateChanged.awaitNanos(nanos);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new SocketException("interrupted");
        }
    }

    /**
     * Throws if the socket is closed or the connection has failed. The caller must hold the lock.
     */
    private void requireOpen() throws IOException {
        if (closed) throw new SocketException("Socket closed");
        if (failureReason != null) throw new SocketException(failureReason);
    }

    @Override
    public void close() {
        lock.lock();
        try {
            if (closed) return;
            closed = true;
            receiveBuffer.clear();
            stateChanged.signalAll();
        } finally {
            lock.unlock();
        }
        network.unregister(id);
        if (peerTopic == null) return;
        try {
            network.publish(peerTopic, Frame.closedFrame(-id));
        } catch (IOException e) {
            // Hazelcast notifies the other end that this member has left.
        }
    }

    @Override
    public boolean isClosed() {
        return closed;
    }

    @Override
    public InputStream getInputStream() {
        return in;
    }

    @Override
    public OutputStream getOutputStream() {
        return out;
    }

    @Override
    public @Nullable SocketAddress getRemoteSocketAddress() {
        return remoteAddress;
    }

    @Override
    public void setSoTimeout(int millis) {
        lock.lock();
        try {
            timeoutMillis = millis;
        } finally {
            lock.unlock();
        }
    }

    /** Does nothing; Hazelcast's own sockets already have TCP_NODELAY. */
    @Override
    public void setTcpNoDelay(boolean on) {}

    private int read(byte[] target, int offset, int length) throws IOException {
        int count;
        int credit = 0;
        lock.lock();
        try {
            long remainingNanos =
                    timeoutMillis == 0
                            ? Long.MAX_VALUE
                            : TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
            requireOpen();
            while (receiveBuffer.isEmpty() && !peerClosed) {
                if (remainingNanos <= 0) throw new SocketTimeoutException("Read timed out");
                remainingNanos = awaitStateChange(remainingNanos);
                requireOpen();
            }
            if (receiveBuffer.isEmpty()) return -1;
            ByteBuffer firstBuffer = receiveBuffer.getFirst();
            count = Math.min(length, firstBuffer.remaining());
            firstBuffer.get(target, offset, count);
            if (!firstBuffer.hasRemaining()) receiveBuffer.removeFirst();
            uncreditedBytes += count;
            if (uncreditedBytes >= WINDOW_BYTES / 4) {
                credit = uncreditedBytes;
                uncreditedBytes = 0;
            }
        } finally {
            lock.unlock();
        }
        if (credit > 0) network.publish(requireNonNull(peerTopic), Frame.creditFrame(-id, credit));
        return count;
    }

    /**
     * Publishes one data frame, blocking while the window is full. Only one thread writes at a
     * time, so frames are published in sequence order.
     */
    private void write(byte[] bytes, int offset, int length) throws IOException {
        int sequence;
        lock.lock();
        try {
            requireOpen();
            while (unacknowledgedBytes + length > WINDOW_BYTES && !peerClosed) {
                awaitStateChange(Long.MAX_VALUE);
                requireOpen();
            }
            if (peerClosed) throw new SocketException("the other end has closed the connection");
            unacknowledgedBytes += length;
            sequence = nextSendSequence++;
        } finally {
            lock.unlock();
        }
        network.publish(
                requireNonNull(peerTopic), Frame.dataFrame(-id, sequence, bytes, offset, length));
    }

    private final class SocketInputStream extends InputStream {
        @Override
        public int read() throws IOException {
            byte[] singleByte = new byte[1];
            return read(singleByte, 0, 1) < 0 ? -1 : singleByte[0] & 0xff;
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            return length == 0 ? 0 : TopicSocket.this.read(target, offset, length);
        }

        @Override
        public void close() {
            TopicSocket.this.close();
        }
    }

    private final class SocketOutputStream extends OutputStream {
        @Override
        public void write(int b) throws IOException {
            write(new byte[] {(byte) b}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            for (int position = 0; position < length; position += MAX_FRAME_PAYLOAD_BYTES) {
                int count = Math.min(MAX_FRAME_PAYLOAD_BYTES, length - position);
                TopicSocket.this.write(bytes, offset + position, count);
            }
        }

        @Override
        public void close() {
            TopicSocket.this.close();
        }
    }
}
