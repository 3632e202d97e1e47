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

/** A TCP relay in front of a member that cuts connections without a word. */
final class ResettingProxy implements AutoCloseable {
    private final ServerSocket listener;
    private final int targetPort;
    private final IntSupplier byteLimit;
    private final AtomicInteger accepted = new AtomicInteger();
    private final List<Socket> sockets = new CopyOnWriteArrayList<>();

    /**
     * @param byteLimit how many bytes the next connection may carry to the client before it is
     *     reset
     */
    ResettingProxy(int targetPort, IntSupplier byteLimit) throws IOException {
        this.targetPort = targetPort;
        this.byteLimit = byteLimit;
        this.listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        Thread.ofPlatform().daemon().name("relay").start(this::accept);
    }

    ResettingProxy(int targetPort) throws IOException {
        this(targetPort, () -> Integer.MAX_VALUE);
    }

    String endpoint() {
        return "http://127.0.0.1:" + listener.getLocalPort();
    }

    int accepted() {
        return accepted.get();
    }

    private void accept() {
        try {
            while (true) {
                Socket client = listener.accept();
                accepted.incrementAndGet();
                Socket server = new Socket();
                server.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), targetPort));
                client.setTcpNoDelay(true);
                server.setTcpNoDelay(true);
                sockets.add(client);
                sockets.add(server);
                pump(client, server, Integer.MAX_VALUE);
                pump(server, client, byteLimit.getAsInt());
            }
        } catch (IOException e) {
            resetConnections();
        }
    }

    private static void pump(Socket from, Socket to, int limit) {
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
                        // One side has gone; closing the other is all there is to do.
                    }
                });
    }

    private static void reset(Socket socket) throws IOException {
        socket.setSoLinger(true, 0);
        socket.close();
    }

    /** Resets every connection: neither GOAWAY nor RST_STREAM nor FIN. */
    void resetConnections() {
        for (Socket socket : sockets) {
            try {
                reset(socket);
            } catch (IOException e) {
                // It was closed already.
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
