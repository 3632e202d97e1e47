package io.quorate.plugin.ldap;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

import javax.net.SocketFactory;

/**
 * Creates sockets that are closed at a deadline, or when this factory is closed. The timeouts of
 * the LDAP SDK do not cover the TLS handshake, and an interrupt does not abort socket I/O.
 */
final class ExpiringSocketFactory extends SocketFactory implements AutoCloseable {
    private final SocketFactory delegate;
    private final CompletableFuture<Boolean> expired;

    ExpiringSocketFactory(SocketFactory delegate, Duration lifetime) {
        this.delegate = delegate;
        this.expired =
                new CompletableFuture<Boolean>()
                        .completeOnTimeout(true, lifetime.toNanos(), TimeUnit.NANOSECONDS);
    }

    /** Returns whether the deadline has passed. */
    boolean isExpired() {
        return expired.getNow(false);
    }

    @Override
    public Socket createSocket() throws IOException {
        return track(delegate.createSocket());
    }

    @Override
    public Socket createSocket(String host, int port) throws IOException {
        return track(delegate.createSocket(host, port));
    }

    @Override
    public Socket createSocket(InetAddress host, int port) throws IOException {
        return track(delegate.createSocket(host, port));
    }

    @Override
    public Socket createSocket(String host, int port, InetAddress localHost, int localPort)
            throws IOException {
        return track(delegate.createSocket(host, port, localHost, localPort));
    }

    @Override
    public Socket createSocket(InetAddress host, int port, InetAddress localHost, int localPort)
            throws IOException {
        return track(delegate.createSocket(host, port, localHost, localPort));
    }

    private Socket track(Socket socket) {
        // Closing a TLS socket can block.
        var _ = expired.thenRunAsync(() -> closeQuietly(socket), Thread::startVirtualThread);
        return socket;
    }

    private static void closeQuietly(Socket socket) {
        try {
            socket.close();
        } catch (IOException ignored) {
            // The socket is closed even if this fails.
        }
    }

    @Override
    public void close() {
        expired.complete(false);
    }
}
