package io.quorate.transport.common;

import static java.lang.System.Logger.Level.WARNING;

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

/** The peer addresses of a member, each with a thread that accepts connections. */
public final class PeerListeners implements AutoCloseable {
    private static final System.Logger LOG = System.getLogger("io.quorate.transport.common");

    private final TransportEnv env;
    private final TransportSettings settings;
    private final List<ServerSocket> servers = new ArrayList<>();
    private final List<Thread> acceptThreads = new CopyOnWriteArrayList<>();
    private volatile boolean closed;

    /** Takes over a connection, and returns at once. */
    public interface Acceptor {
        /**
         * @param secure whether its address asks for TLS; no handshake was made yet
         */
        void accept(Socket socket, boolean secure);
    }

    /**
     * Binds all addresses or none. Connections wait until {@link #accept(Acceptor)}.
     *
     * @throws TransportException for an address that cannot be bound
     */
    public PeerListeners(TransportEnv env, TransportSettings settings) {
        this.env = env;
        this.settings = settings;
        try {
            for (InetSocketAddress address : env.listenAddresses()) {
                servers.add(bind(address, env.reusePort()));
            }
            for (String url : env.unixListenUrls()) servers.add(UnixServerSocket.bindTo(url));
        } catch (TransportException e) {
            servers.forEach(PeerListeners::closeQuietly);
            throw e;
        }
    }

    /** Hands over each connection from now on. Called once. */
    public void accept(Acceptor acceptor) {
        for (int i = 0; i < servers.size(); i++) {
            ServerSocket server = servers.get(i);
            boolean secure =
                    server instanceof UnixServerSocket unix ? unix.secure() : env.secure(i);
            acceptThreads.add(
                    Thread.ofVirtual()
                            .name("peer-accept-" + server.getLocalPort())
                            .start(() -> accept(server, secure, acceptor)));
        }
    }

    private static ServerSocket bind(InetSocketAddress address, boolean reusePort) {
        ServerSocket server = null;
        try {
            server = new ServerSocket();
            server.setReuseAddress(true);
            if (reusePort) server.setOption(StandardSocketOptions.SO_REUSEPORT, true);
            server.bind(address, 1024);
            return server;
        } catch (IOException e) {
            if (server != null) closeQuietly(server);
            throw new TransportException(
                    "cannot listen for peers on " + address + ": " + e.getMessage(), e);
        }
    }

    private void accept(ServerSocket server, boolean secure, Acceptor acceptor) {
        while (!closed) {
            try {
                acceptor.accept(server.accept(), secure);
            } catch (IOException e) {
                if (closed) return;
                // Most likely too many open files; those in use may end meanwhile.
                LOG.log(WARNING, "cannot accept a peer connection: " + e.getMessage());
                LockSupport.parkNanos(settings.minBackoff().toNanos());
            }
        }
    }

    /** The addresses, with the ports that the system chose. */
    public List<InetSocketAddress> addresses() {
        return servers.stream()
                .filter(server -> !(server instanceof UnixServerSocket))
                .map(server -> (InetSocketAddress) server.getLocalSocketAddress())
                .toList();
    }

    /** Frees the addresses; connections that were handed over stay open. */
    @Override
    public void close() {
        closed = true;
        servers.forEach(PeerListeners::closeQuietly);
        // An address is free once nobody waits in accept() any more.
        acceptThreads.forEach(PeerListeners::join);
    }

    private static void join(Thread thread) {
        boolean interrupted = false;
        while (thread.isAlive()) {
            try {
                thread.join();
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) Thread.currentThread().interrupt();
    }

    private static void closeQuietly(ServerSocket server) {
        try {
            server.close();
        } catch (IOException e) {
            // A socket that does not even close has nothing left to lose.
        }
    }
}
