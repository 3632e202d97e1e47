package io.quorate.api.listener;

import io.helidon.common.concurrency.limits.Limit;
import io.helidon.webserver.ConnectionContext;
import io.helidon.webserver.spi.ServerConnection;
import io.quorate.api.grpc.GrpcServer;
import io.quorate.api.grpc.GrpcServerConnection;
import io.quorate.api.grpc.HttpCalls;

import java.time.Duration;

/**
 * An HTTP/2 connection on a Helidon listener: Helidon's thread reads the socket and feeds our core,
 * our core writes to the socket.
 */
final class GrpcHelidonConnection implements ServerConnection {
    private final GrpcServer server;
    private final HttpCalls http;
    private final ConnectionContext context;
    private final SocketSink sink;
    private final long openedNanos = System.nanoTime();
    private volatile GrpcServerConnection core;

    /**
     * @param http serves what is not gRPC
     */
    GrpcHelidonConnection(GrpcServer server, HttpCalls http, ConnectionContext context) {
        this.server = server;
        this.http = http;
        this.context = context;
        this.sink = new SocketSink(context.serverSocket());
    }

    @Override
    public void handle(Limit limit) {
        sink.readBy(Thread.currentThread());
        GrpcServerConnection connection = server.open(sink, Peer.attributes(context), http);
        core = connection;
        HttpInput input = new HttpInput(context.serverSocket(), context.dataReader());
        try {
            // Reads on after the connection has ended: returning would close the socket before the
            // last frames, such as GOAWAY, are written. The sink is closed after them.
            while (input.read()) {
                connection.receive(input.bytes(), input.from(), input.available());
                input.take(input.available());
                connection.readPaused();
            }
        } finally {
            sink.readingEnded();
            connection.disconnected();
        }
    }

    /**
     * Zero once there was a request: a quiet watch is no idle connection, and keepalive finds the
     * dead ones. Before it Helidon's timeout applies.
     */
    @Override
    public Duration idleTime() {
        GrpcServerConnection connection = core;
        return connection != null && connection.isUsed()
                ? Duration.ZERO
                : Duration.ofNanos(System.nanoTime() - openedNanos);
    }

    /** Helidon stops: first kindly, then at once. */
    @Override
    public void close(boolean interrupt) {
        GrpcServerConnection connection = core;
        if (connection == null) {
            sink.close();
        } else if (interrupt) {
            connection.abandon();
        } else {
            connection.stop();
        }
    }
}
