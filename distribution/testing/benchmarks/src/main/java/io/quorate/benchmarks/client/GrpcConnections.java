package io.quorate.benchmarks.client;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.Deadline;
import io.grpc.Status;
import io.quorate.api.http.grpc.client.GrpcClientConnection;
import io.quorate.api.http.grpc.client.GrpcClientSettings;
import io.quorate.api.http.http2.ByteSink;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ScheduledThreadPoolExecutor;

/**
 * HTTP/2 connections built on Quorate's own gRPC client, tuned for low client overhead. Each
 * connection has one platform thread that reads, runs the callbacks, and flushes what they sent in
 * a single write.
 */
public final class GrpcConnections implements AutoCloseable {
    /** Call options that run callbacks on the connection's reader thread. */
    public static final CallOptions ON_READER_THREAD =
            CallOptions.DEFAULT.withExecutor(Runnable::run);

    private static final int READ_BUFFER_BYTES = 64 << 10;

    private final ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1);
    private final List<GrpcClientConnection> connections = new ArrayList<>();

    public GrpcConnections(int port, int connections) throws IOException {
        this(List.of(port), connections);
    }

    /**
     * Connects to several members round-robin.
     *
     * @param connections the total number; each member gets at least one
     */
    public GrpcConnections(List<Integer> ports, int connections) throws IOException {
        for (int i = 0; i < Math.max(ports.size(), connections); i++) {
            this.connections.add(connect(ports.get(i % ports.size())));
        }
    }

    private GrpcClientConnection connect(int port) throws IOException {
        Socket socket = Loopback.connect(port, 0);
        GrpcClientConnection connection =
                new GrpcClientConnection(
                        new SocketSink(socket, socket.getOutputStream()),
                        GrpcClientSettings.DEFAULTS,
                        "127.0.0.1:" + port,
                        false,
                        Runnable::run,
                        timer,
                        Deadline.getSystemTicker(),
                        new GrpcClientConnection.Listener() {});
        InputStream in = socket.getInputStream();
        Thread.ofPlatform()
                .daemon()
                .name("connection")
                .start(() -> readUntilClosed(in, connection));
        return connection;
    }

    private static void readUntilClosed(InputStream in, GrpcClientConnection connection) {
        byte[] buffer = new byte[READ_BUFFER_BYTES];
        String reason = "the server closed the connection";
        try {
            for (int n = in.read(buffer); n > 0; n = in.read(buffer)) {
                if (!connection.receive(buffer, 0, n)) break;
                connection.readComplete();
            }
        } catch (IOException e) {
            reason = String.valueOf(e.getMessage());
        }
        connection.disconnected(reason);
    }

    private record SocketSink(Socket socket, OutputStream out) implements ByteSink {
        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            out.write(bytes, offset, length);
        }

        @Override
        public void close() {
            try {
                socket.close();
            } catch (IOException e) {
                // Ignored: the measurement has finished.
            }
        }
    }

    /** Returns the channel for the client with this index. Clients are distributed evenly. */
    public Channel channelFor(int clientIndex) {
        return connections.get(clientIndex % connections.size());
    }

    @Override
    public void close() {
        for (GrpcClientConnection connection : connections) {
            connection.shutdownNow(Status.CANCELLED.withDescription("measurement finished"));
        }
        timer.shutdownNow();
    }
}
