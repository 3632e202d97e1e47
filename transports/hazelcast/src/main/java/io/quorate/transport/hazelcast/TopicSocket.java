package io.quorate.transport.hazelcast;

import com.hazelcast.cluster.Member;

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
 * One end of a connection over topics, in the shape of a socket. A topic holds nobody back, so a
 * writer stops by itself when the other end has not read for {@link #WINDOW_BYTES}. Every frame has
 * a number: one that is missing ends the connection.
 */
final class TopicSocket extends Socket {
    /** What may be on its way in one direction. */
    static final int WINDOW_BYTES = 4 << 20;

    /** Payload of one frame; between two of them, those of other connections get through. */
    private static final int FRAME_BYTES = 128 << 10;

    private final TopicNetwork network;
    private final InputStream in = new In();
    private final OutputStream out = new Out();
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    private final Deque<ByteBuffer> receiveBuffer = new ArrayDeque<>();
    private long id;
    private String topic;
    private UUID peerUuid;
    private SocketAddress remote;
    private int timeoutMillis;
    private int nextSendSequence;
    private int nextReceiveSequence;
    private int unacknowledgedBytes;
    private int uncreditedBytes;
    private boolean peerClosed;
    private String failure;
    private volatile boolean closed;

    /** An end that will connect. */
    TopicSocket(TopicNetwork network) {
        this.network = network;
    }

    /**
     * An end that was connected to.
     *
     * @param topic where the other end listens
     */
    TopicSocket(TopicNetwork network, long id, String topic, Member from) {
        this.network = network;
        this.id = id;
        this.topic = topic;
        this.peerUuid = from.getUuid();
        this.remote = from.getSocketAddress();
    }

    @Override
    public void connect(SocketAddress address, int millis) throws IOException {
        InetSocketAddress target = (InetSocketAddress) address;
        String name = TopicNetwork.address(target.getHostString(), target.getPort());
        lock.lock();
        try {
            remote = address;
            id = network.open(this, name);
            long remainingNanos = TimeUnit.MILLISECONDS.toNanos(millis);
            while (topic == null && !closed && remainingNanos > 0) {
                remainingNanos = await(remainingNanos);
            }
            if (closed) throw new SocketException("Socket closed");
            if (topic != null) return;
        } finally {
            lock.unlock();
        }
        throw new SocketTimeoutException(
                "nobody answers as "
                        + name
                        + " in the Hazelcast cluster; start all members with the same --transport,"
                        + " hazelcast.members and hazelcast.cluster-name");
    }

    /** Takes a frame, on a thread of Hazelcast. */
    void handle(Frame frame, Member from) {
        lock.lock();
        try {
            switch (frame.kind()) {
                case OPENED -> {
                    // Of two that call themselves by one name, the first.
                    if (topic != null) return;
                    topic = frame.text();
                    peerUuid = from.getUuid();
                }
                case DATA -> {
                    if (frame.content().getInt() != nextReceiveSequence++) {
                        failure = "a frame was lost";
                    }
                    receiveBuffer.add(frame.content());
                }
                case READ -> unacknowledgedBytes -= frame.content().getInt();
                case CLOSED -> peerClosed = true;
                case OPEN -> throw new AssertionError("for the network");
            }
            changed.signalAll();
        } finally {
            lock.unlock();
        }
    }

    /** Breaks the connection if it goes to this member of the Hazelcast cluster. */
    void onMemberLeft(UUID member) {
        lock.lock();
        try {
            if (!member.equals(peerUuid)) return;
            failure = "the other member has left the Hazelcast cluster";
            changed.signalAll();
        } finally {
            lock.unlock();
        }
    }

    private long await(long nanos) throws IOException {
        try {
            return changed.awaitNanos(nanos);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new SocketException("interrupted");
        }
    }

    /** With the lock held. */
    private void requireOpen() throws IOException {
        if (closed) throw new SocketException("Socket closed");
        if (failure != null) throw new SocketException(failure);
    }

    @Override
    public void close() {
        lock.lock();
        try {
            if (closed) return;
            closed = true;
            receiveBuffer.clear();
            changed.signalAll();
        } finally {
            lock.unlock();
        }
        network.forget(id);
        if (topic == null) return;
        try {
            network.publish(topic, Frame.closed(-id));
        } catch (IOException e) {
            // The other end hears of it from Hazelcast.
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
    public SocketAddress getRemoteSocketAddress() {
        return remote;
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

    /** Hazelcast's own sockets are set so. */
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
                remainingNanos = await(remainingNanos);
                requireOpen();
            }
            if (receiveBuffer.isEmpty()) return -1;
            ByteBuffer first = receiveBuffer.getFirst();
            count = Math.min(length, first.remaining());
            first.get(target, offset, count);
            if (!first.hasRemaining()) receiveBuffer.removeFirst();
            uncreditedBytes += count;
            if (uncreditedBytes >= WINDOW_BYTES / 4) {
                credit = uncreditedBytes;
                uncreditedBytes = 0;
            }
        } finally {
            lock.unlock();
        }
        if (credit > 0) network.publish(topic, Frame.read(-id, credit));
        return count;
    }

    /** One thread at a time writes, so frames leave in the order of their numbers. */
    private void write(byte[] bytes, int offset, int length) throws IOException {
        int sequence;
        lock.lock();
        try {
            requireOpen();
            while (unacknowledgedBytes + length > WINDOW_BYTES && !peerClosed) {
                await(Long.MAX_VALUE);
                requireOpen();
            }
            if (peerClosed) throw new SocketException("the other end has closed the connection");
            unacknowledgedBytes += length;
            sequence = nextSendSequence++;
        } finally {
            lock.unlock();
        }
        network.publish(topic, Frame.data(-id, sequence, bytes, offset, length));
    }

    private final class In extends InputStream {
        @Override
        public int read() throws IOException {
            byte[] single = new byte[1];
            return read(single, 0, 1) < 0 ? -1 : single[0] & 0xff;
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

    private final class Out extends OutputStream {
        @Override
        public void write(int b) throws IOException {
            write(new byte[] {(byte) b}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            for (int position = 0; position < length; position += FRAME_BYTES) {
                int count = Math.min(FRAME_BYTES, length - position);
                TopicSocket.this.write(bytes, offset + position, count);
            }
        }

        @Override
        public void close() {
            TopicSocket.this.close();
        }
    }
}
