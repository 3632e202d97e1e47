package io.quorate.api.client;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntSupplier;

/** A TCP proxy in front of a member that can reset connections abruptly. */
final class ResettingProxy implements AutoCloseable {
    private final ServerSocket serverSocket;
    private final int targetPort;
    private final IntSupplier byteLimit;
    private final AtomicInteger acceptedConnections = new AtomicInteger();
    private final List<Socket> sockets = new CopyOnWriteArrayList<>();

    /**
     * Starts a proxy to the given loopback port.
     *
     * @param byteLimit supplies, for each connection, the number of bytes to forward to the client
     *     before resetting it
     */
    ResettingProxy(int targetPort, IntSupplier byteLimit) throws IOException {
        this.targetPort = targetPort;
        this.byteLimit = byteLimit;
        this.serverSocket = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        Thread.ofPlatform().daemon().name("relay").start(this::acceptLoop);
    }

    ResettingProxy(int targetPort) throws IOException {
        this(targetPort, () -> Integer.MAX_VALUE);
    }

    String endpoint() {
        return "http://127.0.0.1:" + serverSocket.getLocalPort();
    }

    int acceptedConnections() {
        return acceptedConnections.get();
    }

    private void acceptLoop() {
        try {
            while (true) {
                Socket clientSocket = serverSocket.accept();
                acceptedConnections.incrementAndGet();
                Socket targetSocket = new Socket();
                targetSocket.connect(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), targetPort));
                clientSocket.setTcpNoDelay(true);
                targetSocket.setTcpNoDelay(true);
                sockets.add(clientSocket);
                sockets.add(targetSocket);
                startForwarding(clientSocket, targetSocket, Integer.MAX_VALUE);
                startForwarding(targetSocket, clientSocket, byteLimit.getAsInt());
            }
        } catch (IOException e) {
            resetConnections();
        }
    }

    private static void startForwarding(Socket from, Socket to, int limit) {
        Thread.ofPlatform()
                .daemon()
                .start(() -> {
                    try (from;
                            to) {
                        InputStream in = from.getInputStream();
                        OutputStream out = to.getOutputStream();
                        byte[] buffer = new byte[65_536];
                        long remaining = limit;
                        for (int count = in.read(buffer); count > 0; count = in.read(buffer)) {
                            out.write(buffer, 0, (int) Math.min(count, remaining));
                            remaining -= count;
                            if (remaining <= 0) {
                                reset(from);
                                reset(to);
                                return;
                            }
                        }
                    } catch (IOException e) {
                        // One side has disconnected; try-with-resources closes the other.
                    }
                });
    }

    private static void reset(Socket socket) throws IOException {
        socket.setSoLinger(true, 0);
        socket.close();
    }

    /** Resets all connections with TCP RST, without GOAWAY, RST_STREAM or FIN. */
    void resetConnections() {
        for (Socket socket : sockets) {
            try {
                reset(socket);
            } catch (IOException e) {
                // Already closed.
            }
        }
        sockets.clear();
    }

    @Override
    public void close() throws IOException {
        serverSocket.close();
        resetConnections();
    }
}
