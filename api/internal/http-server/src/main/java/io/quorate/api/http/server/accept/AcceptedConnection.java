package io.quorate.api.http.server.accept;

import static java.lang.System.Logger.Level.TRACE;

import io.helidon.common.concurrency.limits.Limit;
import io.helidon.common.socket.HelidonSocket;
import io.helidon.common.socket.TlsNioSocket;
import io.helidon.common.task.InterruptableTask;
import io.helidon.webserver.CloseConnectionException;
import io.helidon.webserver.ConnectionContext;
import io.helidon.webserver.spi.ServerConnection;

import org.jspecify.annotations.Nullable;

import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;

import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;

/**
 * A connection accepted by a {@link ProtocolSelector}. The connection's own thread sets up TLS,
 * detects the protocol, and then serves it.
 */
final class AcceptedConnection implements ServerConnection, InterruptableTask<Void> {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.server");

    private final ProtocolSelector selector;
    private final ConnectionContext plainContext;
    private final long openedNanos = System.nanoTime();
    private volatile @Nullable ServerConnection delegate;

    AcceptedConnection(ProtocolSelector selector, ConnectionContext plainContext) {
        this.selector = selector;
        this.plainContext = plainContext;
    }

    @Override
    public void handle(Limit limit) throws InterruptedException {
        if (selector.tls().isEmpty()) {
            serve(plainContext, limit);
            return;
        }
        HelidonSocket tlsSocket = wrapWithTls(selector.tls().get());
        try {
            serve(new TlsConnectionContext(plainContext, tlsSocket), limit);
        } finally {
            close(tlsSocket);
        }
    }

    private void serve(ConnectionContext context, Limit limit) throws InterruptedException {
        ServerConnection connection =
                selector.detectProtocol(context.dataReader()).connection(context);
        delegate = connection;
        connection.handle(limit);
    }

    private HelidonSocket wrapWithTls(SSLContext sslContext) {
        HelidonSocket socket = plainContext.serverSocket();
        SSLEngine engine;
        try {
            engine =
                    plainContext.remotePeer().address() instanceof InetSocketAddress clientAddress
                            ? sslContext.createSSLEngine(
                                    clientAddress.getAddress().getHostAddress(),
                                    clientAddress.getPort())
                            : sslContext.createSSLEngine(selector.address(), -1);
        } catch (UncheckedIOException e) {
            // The cause has already been logged.
            throw new CloseConnectionException("no usable server certificate", e);
        }
        HelidonSocket tlsSocket =
                TlsNioSocket.server(
                        new SocketChannelAdapter(socket),
                        engine,
                        socket.childSocketId(),
                        socket.socketId());
        engine.setHandshakeApplicationProtocolSelector((ignored, offeredProtocols) ->
                offeredProtocols.stream()
                        .filter(selector.alpnProtocols()::contains)
                        .findFirst()
                        .orElse(null));
        return tlsSocket;
    }

    private static void close(HelidonSocket socket) {
        try {
            socket.close();
        } catch (UncheckedIOException e) {
            LOG.log(TRACE, "connection already closed by the client", e);
        }
    }

    @Override
    public Duration idleTime() {
        return Optional.ofNullable(delegate)
                .map(ServerConnection::idleTime)
                .orElseGet(() -> Duration.ofNanos(System.nanoTime() - openedNanos));
    }

    @Override
    public void close(boolean interrupt) {
        ServerConnection connection = delegate;
        if (connection != null) {
            connection.close(interrupt);
        } else {
            close(plainContext.serverSocket());
        }
    }

    @Override
    public boolean canInterrupt() {
        return delegate instanceof InterruptableTask<?> task && task.canInterrupt();
    }
}
