package io.quorate.testing;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntSupplier;

/** A TCP proxy in front of a loopback port, which can reset its connections. Thread-safe. */
public final class TcpProxy implements AutoCloseable {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    private final ServerSocket listener;
    private final int targetPort;
    private final IntSupplier responseLimit;
    private final AtomicInteger acceptedConnections = new AtomicInteger();
    private final List<Socket> sockets = new CopyOnWriteArrayList<>();

    /** Starts a proxy on a free port. */
    public TcpProxy(int targetPort) throws IOException {
        this(targetPort, () -> Integer.MAX_VALUE);
    }

    /**
     * Starts a proxy that resets each connection in the middle of its responses.
     *
     * @param responseLimit supplies, for each connection, the number of bytes to forward to the
     *     client before the reset
     */
    public TcpProxy(int targetPort, IntSupplier responseLimit) throws IOException {
        this.targetPort = targetPort;
        this.responseLimit = responseLimit;
        this.listener = new ServerSocket(0, 50, LOOPBACK);
        Thread.ofPlatform().daemon().name("relay").start(this::acceptConnections);
    }

    public int port() {
        return listener.getLocalPort();
    }

    /** Returns the proxy's address as an {@code http} URL. */
    public String endpoint() {
        return "http://127.0.0.1:" + port();
    }

    /** Returns the number of connections that clients have opened so far. */
    public int acceptedConnections() {
        return acceptedConnections.get();
    }

    /** Resets all connections with TCP RST, without GOAWAY, RST_STREAM or FIN. */
    public void resetConnections() {
        for (Socket socket : sockets) reset(socket);
    }

    private void acceptConnections() {
        try {
            while (true) {
                Socket client = listener.accept();
                acceptedConnections.incrementAndGet();
                connect(client);
            }
        } catch (IOException closed) {
            resetConnections();
        }
    }

    private void connect(Socket client) {
        sockets.add(client);
        try {
            Socket server = new Socket(LOOPBACK, targetPort);
            sockets.add(server);
            client.setTcpNoDelay(true);
            server.setTcpNoDelay(true);
            int limit = responseLimit.getAsInt();
            Thread.ofPlatform().daemon().start(() -> forward(client, server, Long.MAX_VALUE));
            Thread.ofPlatform().daemon().start(() -> forward(server, client, limit));
        } catch (IOException e) {
            // The server is no longer listening.
            reset(client);
        }
    }

    private void forward(Socket from, Socket to, long limit) {
        try (from;
                to) {
            byte[] buffer = new byte[65_536];
            for (long remaining = limit; remaining > 0; ) {
                int count = from.getInputStream().read(buffer);
                if (count < 0) return;
                to.getOutputStream().write(buffer, 0, (int) Math.min(count, remaining));
                remaining -= count;
            }
            reset(from);
            reset(to);
        } catch (IOException e) {
            // One side has disconnected; try-with-resources closes the other.
        }
    }

    private void reset(Socket socket) {
        sockets.remove(socket);
        try (socket) {
            socket.setSoLinger(true, 0);
        } catch (IOException e) {
            // Already closed.
        }
    }

    @Override
    public void close() throws IOException {
        listener.close();
        resetConnections();
    }
}
