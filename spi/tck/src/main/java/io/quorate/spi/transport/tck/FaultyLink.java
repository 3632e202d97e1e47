package io.quorate.spi.transport.tck;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * A TCP proxy on the loopback interface that injects network faults between two members: stalls,
 * dropped connections and corrupted bytes. Thread-safe.
 */
public final class FaultyLink implements AutoCloseable {
    private final ServerSocket serverSocket;
    private final InetSocketAddress target;
    private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
    private final Set<Socket> answered = ConcurrentHashMap.newKeySet();
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition stallChanged = lock.newCondition();
    private final AtomicInteger acceptedConnections = new AtomicInteger();
    private final AtomicLong bytesUntilFlip = new AtomicLong(-1);
    // Guarded by lock.
    private boolean stalled;
    private volatile boolean down;
    private volatile boolean corrupting;
    private volatile boolean closed;

    private FaultyLink(ServerSocket serverSocket, InetSocketAddress target) {
        this.serverSocket = serverSocket;
        this.target = target;
    }

    /** Creates a healthy link from an ephemeral port to {@code target}. */
    public static FaultyLink to(InetSocketAddress target) {
        return listenOn(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), target);
    }

    /** Creates a healthy link from {@code address}, which must be unbound, to {@code target}. */
    public static FaultyLink listenOn(InetSocketAddress address, InetSocketAddress target) {
        try {
            ServerSocket serverSocket = new ServerSocket();
            serverSocket.setReuseAddress(true);
            serverSocket.bind(address, 64);
            FaultyLink link = new FaultyLink(serverSocket, target);
            Thread.ofVirtual().start(link::acceptLoop);
            return link;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the address that clients connect to. */
    public InetSocketAddress address() {
        return (InetSocketAddress) serverSocket.getLocalSocketAddress();
    }

    /**
     * Stops forwarding data without notifying either side. New connections are accepted and stall
     * too.
     */
    public void stall() {
        setStalled(true);
    }

    /** Resumes forwarding after {@link #stall}. */
    public void resume() {
        setStalled(false);
    }

    private void setStalled(boolean stall) {
        lock.lock();
        try {
            stalled = stall;
            stallChanged.signalAll();
        } finally {
            lock.unlock();
        }
    }

    /** Closes all current connections. New connections are still accepted. */
    public void dropConnections() {
        for (Socket socket : sockets) close(socket);
    }

    /**
     * Closes all current connections, and closes new ones immediately until {@link #up} is called.
     */
    public void down() {
        down = true;
        dropConnections();
    }

    /** Accepts connections again after {@link #down}. */
    public void up() {
        down = false;
    }

    /** Sets whether to flip one bit in each chunk forwarded to the target. */
    public void setCorrupting(boolean enabled) {
        corrupting = enabled;
    }

    /** Flips a single bit, once this many more bytes have been forwarded to the target. */
    void flipBitAfter(long bytes) {
        bytesUntilFlip.set(bytes);
    }

    boolean hasFlippedBit() {
        return bytesUntilFlip.get() < 0;
    }

    int acceptedConnections() {
        return acceptedConnections.get();
    }

    /** Returns the number of open connections on which the target has sent data. */
    int servedConnections() {
        return answered.size();
    }

    private void acceptLoop() {
        while (!closed) {
            try {
                Socket clientSocket = serverSocket.accept();
                sockets.add(clientSocket);
                acceptedConnections.incrementAndGet();
                if (down || closed) {
                    close(clientSocket);
                    continue;
                }
                Socket targetSocket = new Socket();
                sockets.add(targetSocket);
                targetSocket.connect(target);
                Thread.ofVirtual().start(() -> relay(clientSocket, targetSocket, true));
                Thread.ofVirtual().start(() -> relay(targetSocket, clientSocket, false));
            } catch (IOException e) {
                if (closed) return;
            }
        }
    }

    private void relay(Socket from, Socket to, boolean towardsTarget) {
        byte[] buffer = new byte[16 << 10];
        try {
            to.setTcpNoDelay(true);
            InputStream in = from.getInputStream();
            OutputStream out = to.getOutputStream();
            for (int bytesRead = in.read(buffer); bytesRead >= 0; bytesRead = in.read(buffer)) {
                if (!towardsTarget) answered.add(from);
                awaitResume();
                if (corrupting && towardsTarget) buffer[bytesRead / 2] ^= 0x10;
                long flipAt = towardsTarget ? bytesUntilFlip.getAndAdd(-bytesRead) : -1;
                if (flipAt >= 0 && flipAt < bytesRead) buffer[(int) flipAt] ^= 0x10;
                out.write(buffer, 0, bytesRead);
            }
        } catch (IOException e) {
            // A failure on either side closes both sockets.
        } finally {
            close(from);
            close(to);
            answered.remove(from);
            sockets.remove(from);
            sockets.remove(to);
        }
    }

    private void awaitResume() {
        lock.lock();
        try {
            while (stalled && !closed) stallChanged.awaitUninterruptibly();
        } finally {
            lock.unlock();
        }
    }

    private static void close(Socket socket) {
        try {
            socket.close();
        } catch (IOException e) {
            // The socket is being discarded anyway.
        }
    }

    @Override
    public void close() {
        closed = true;
        try {
            serverSocket.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        setStalled(false);
        dropConnections();
    }
}
