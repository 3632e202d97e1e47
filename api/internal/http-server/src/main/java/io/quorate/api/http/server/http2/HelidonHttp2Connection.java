package io.quorate.api.http.server.http2;

import io.helidon.common.concurrency.limits.Limit;
import io.helidon.webserver.ConnectionContext;
import io.helidon.webserver.spi.ServerConnection;
import io.quorate.api.http.HttpHandler;
import io.quorate.api.http.grpc.server.GrpcServer;
import io.quorate.api.http.grpc.server.GrpcServerConnection;
import io.quorate.api.http.server.helidon.ClientSocket;
import io.quorate.api.http.server.helidon.PeerAttributes;
import io.quorate.api.http.server.helidon.SocketInputBuffer;
import io.quorate.api.http.server.helidon.SocketSink;

import org.jspecify.annotations.Nullable;

import java.time.Duration;

/**
 * An HTTP/2 connection of a listener. The connection's thread reads from the socket and feeds a
 * {@link GrpcServerConnection}, which writes to the socket directly.
 */
final class HelidonHttp2Connection implements ServerConnection {
    private final GrpcServer server;
    private final HttpHandler httpHandler;
    private final ConnectionContext context;
    private final SocketSink sink;
    private final long openedNanos = System.nanoTime();
    private volatile @Nullable GrpcServerConnection grpcConnection;

    /**
     * Creates a connection.
     *
     * @param httpHandler handles requests other than gRPC
     */
    HelidonHttp2Connection(GrpcServer server, HttpHandler httpHandler, ConnectionContext context) {
        this.server = server;
        this.httpHandler = httpHandler;
        this.context = context;
        this.sink = new SocketSink(context.serverSocket());
    }

    @Override
    public void handle(Limit limit) {
        sink.setReaderThread(Thread.currentThread());
        GrpcServerConnection connection =
                server.open(sink, PeerAttributes.of(context), httpHandler);
        grpcConnection = connection;
        if (context.serverSocket() instanceof ClientSocket socket) {
            socket.setHeldInputBytes(connection::partialInputBytes);
        }
        SocketInputBuffer input =
                new SocketInputBuffer(context.serverSocket(), context.dataReader(), null);
        try {
            // Keeps reading after the connection has ended, because returning would close the
            // socket before the last frames, such as GOAWAY, are written. The sink is closed after
            // them.
            while (input.fill()) {
                connection.receive(input.bytes(), input.position(), input.available());
                input.consume(input.available());
                connection.readComplete();
            }
        } finally {
            sink.clearReaderThread();
            connection.disconnected();
            connection.memory().awaitReleased();
        }
    }

    /**
     * Returns zero after the first request: a connection with a quiet watch is not idle, and
     * keepalive detects dead clients. Until then, the listener's idle timeout applies.
     */
    @Override
    public Duration idleTime() {
        GrpcServerConnection connection = grpcConnection;
        return connection != null && connection.hasReceivedRequest()
                ? Duration.ZERO
                : Duration.ofNanos(System.nanoTime() - openedNanos);
    }

    /** Called when the listener shuts down: first gracefully, then with {@code interrupt} set. */
    @Override
    public void close(boolean interrupt) {
        GrpcServerConnection connection = grpcConnection;
        if (connection == null) {
            sink.close();
        } else if (interrupt) {
            connection.abort();
        } else {
            connection.stop();
        }
    }
}
