package io.quorate.transport.common;

import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.MemberScope;
import io.quorate.api.common.Threads;
import io.quorate.api.common.Watchdog;
import io.quorate.spi.transport.TransportEnv;
import io.quorate.spi.transport.TransportException;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.StandardSocketOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;

/** The listening sockets of a member, each with a thread that accepts connections. */
public final class PeerListeners implements AutoCloseable {
    private static final System.Logger LOG = System.getLogger("io.quorate.transport.common");

    private final TransportEnv env;
    private final TransportSettings settings;
    private final List<ServerSocket> serverSockets = new ArrayList<>();
    private final List<Thread> acceptThreads = new CopyOnWriteArrayList<>();
    private volatile boolean closed;

    /** Takes ownership of accepted connections. May block only briefly. */
    public interface Acceptor {
        /**
         * Takes ownership of a socket.
         *
         * @param secure whether to pass it to {@link PeerTls#accept}. If the member has peer TLS,
         *     that includes the sockets of a plaintext TCP listener, so that a running cluster can
         *     move to TLS
         */
        void accept(Socket socket, boolean secure);
    }

    /**
     * Binds all addresses, or none if one fails. Connections wait in the backlog until {@link
     * #accept(Acceptor)}.
     *
     * @throws TransportException if an address cannot be bound
     */
    public PeerListeners(TransportEnv env, TransportSettings settings) {
        this.env = env;
        this.settings = settings;
        try {
            for (InetSocketAddress address : env.listenAddresses()) {
                boolean optionalTls = env.tls().isPresent() && !env.secure(serverSockets.size());
                serverSockets.add(bind(address, env.reusePort(), optionalTls));
            }
            for (String url : env.unixListenUrls()) serverSockets.add(UnixServerSocket.bindTo(url));
        } catch (TransportException e) {
            serverSockets.forEach(PeerListeners::closeQuietly);
            throw e;
        }
    }

    /** Starts accepting connections. Must be called once. */
    public void accept(Acceptor acceptor) {
        for (int i = 0; i < serverSockets.size(); i++) {
            ServerSocket serverSocket = serverSockets.get(i);
            boolean secure =
                    serverSocket instanceof UnixServerSocket unixSocket
                            ? unixSocket.isSecure()
                            : env.secure(i) || env.tls().isPresent();
            Runnable loop = () -> accept(serverSocket, secure, acceptor);
            acceptThreads.add(
                    MemberScope.virtualThread()
                            .name("peer-accept-" + serverSocket.getLocalPort())
                            .start(Watchdog.current().essential("peer-accept", loop)));
        }
    }

    private static ServerSocket bind(
            InetSocketAddress address, boolean reusePort, boolean optionalTls) {
        ServerSocket serverSocket = null;
        try {
            serverSocket = optionalTls ? OptionalTlsSocket.newServerSocket() : new ServerSocket();
            serverSocket.setReuseAddress(true);
            if (reusePort) serverSocket.setOption(StandardSocketOptions.SO_REUSEPORT, true);
            serverSocket.bind(address, 1024);
            return serverSocket;
        } catch (IOException e) {
            if (serverSocket != null) closeQuietly(serverSocket);
            throw new TransportException(
                    "cannot listen for peers on " + address + ": " + e.getMessage(), e);
        }
    }

    private void accept(ServerSocket serverSocket, boolean secure, Acceptor acceptor) {
        while (!closed) {
            try {
                acceptor.accept(serverSocket.accept(), secure);
            } catch (IOException | RuntimeException | Error e) {
                if (closed) return;
                // Usually too many open files; back off until some are closed.
                LOG.log(WARNING, "cannot accept a peer connection: " + e.getMessage());
                LockSupport.parkNanos(settings.minBackoff().toNanos());
            }
        }
    }

    /** Returns the bound TCP addresses, with their actual ports. */
    public List<InetSocketAddress> addresses() {
        return serverSockets.stream()
                .filter(serverSocket -> !(serverSocket instanceof UnixServerSocket))
                .map(serverSocket -> (InetSocketAddress) serverSocket.getLocalSocketAddress())
                .toList();
    }

    /** Closes the listeners. Accepted connections stay open. */
    @Override
    public void close() {
        closed = true;
        serverSockets.forEach(PeerListeners::closeQuietly);
        // An address is released only when no thread is blocked in accept().
        acceptThreads.forEach(Threads::joinUninterruptibly);
    }

    private static void closeQuietly(ServerSocket serverSocket) {
        try {
            serverSocket.close();
        } catch (IOException e) {
            // The socket is unusable either way.
        }
    }
}
