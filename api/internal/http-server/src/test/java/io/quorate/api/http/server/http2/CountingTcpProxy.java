package io.quorate.api.http.server.http2;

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

/** A TCP proxy that counts connections and can reset them abruptly. */
final class CountingTcpProxy implements AutoCloseable {
    private final ServerSocket listener;
    private final int targetPort;
    private final AtomicInteger acceptedConnections = new AtomicInteger();
    private final List<Socket> sockets = new CopyOnWriteArrayList<>();

    CountingTcpProxy(int targetPort) throws IOException {
        this.targetPort = targetPort;
        this.listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        Thread.ofPlatform().daemon().name("relay").start(this::acceptLoop);
    }

    int port() {
        return listener.getLocalPort();
    }

    int acceptedConnections() {
        return acceptedConnections.get();
    }

    private void acceptLoop() {
        try {
            while (true) {
                Socket client = listener.accept();
                acceptedConnections.incrementAndGet();
                connectToTarget(client);
            }
        } catch (IOException e) {
            resetConnections();
        }
    }

    private void connectToTarget(Socket client) throws IOException {
        Socket server = new Socket();
        try {
            server.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), targetPort));
        } catch (IOException e) {
            // The server is no longer listening, so disconnect the client too.
            client.close();
            return;
        }
        server.setTcpNoDelay(true);
        client.setTcpNoDelay(true);
        sockets.add(client);
        sockets.add(server);
        startForwarding(client, server);
        startForwarding(server, client);
    }

    private static void startForwarding(Socket from, Socket to) {
        Thread.ofPlatform()
                .daemon()
                .start(() -> {
                    try (from;
                            to) {
                        InputStream in = from.getInputStream();
                        OutputStream out = to.getOutputStream();
                        byte[] buffer = new byte[65_536];
                        for (int count = in.read(buffer); count > 0; count = in.read(buffer)) {
                            out.write(buffer, 0, count);
                        }
                    } catch (IOException e) {
                        // One side has disconnected; try-with-resources closes the other.
                    }
                });
    }

    /** Resets all connections with TCP RST, without GOAWAY, RST_STREAM or FIN. */
    void resetConnections() {
        for (Socket socket : sockets) {
            try {
                socket.setSoLinger(true, 0);
                socket.close();
            } catch (IOException e) {
                // Already closed.
            }
        }
        sockets.clear();
    }

    @Override
    public void close() throws IOException {
        listener.close();
        resetConnections();
    }
}
