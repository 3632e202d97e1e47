package io.quorate.transport.common;

import io.quorate.api.common.MemberScope;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Serves inbound connections, each on a platform thread, and limits their number. Thread-safe.
 *
 * <p>At the limit, a new connection evicts the oldest one that is not a peer's, so that other
 * clients of the port cannot lock peers out. Handshakes are evicted first, except for a quarter of
 * the limit.
 */
public final class InboundSockets implements AutoCloseable {

    private static final Duration EVICTION_TIMEOUT = Duration.ofMillis(100);

    /** What is known about the client of a connection. */
    public enum Role {
        HANDSHAKING,
        HTTP_CLIENT,
        PEER
    }

    /** Serves one connection until it ends. */
    public interface Handler {
        /** Blocks while serving the connection, and reports what it learns about the client. */
        void serve(Consumer<Role> onRole);
    }

    private final int maxConnections;

    // Guarded by this. Ordered by the time of the last report.
    private final Map<Connection, Role> connections = new LinkedHashMap<>();
    private boolean closed;

    public InboundSockets(int maxConnections) {
        this.maxConnections = maxConnections;
    }

    /** Takes ownership of a socket, and serves or closes it. May block briefly at the limit. */
    public void serve(Socket socket, Handler handler) {
        Connection victim = selectVictim();
        if (victim != null) victim.evict();
        var connection = new Connection(socket, handler);
        if (!start(connection)) connection.close();
    }

    private synchronized @Nullable Connection selectVictim() {
        if (connections.size() < maxConnections) return null;
        List<Connection> handshakes = withRole(Role.HANDSHAKING);
        List<Connection> httpClients = withRole(Role.HTTP_CLIENT);
        boolean preferHandshakes = httpClients.isEmpty() || handshakes.size() > maxConnections / 4;
        List<Connection> candidates = preferHandshakes ? handshakes : httpClients;
        return candidates.isEmpty() ? null : candidates.getFirst();
    }

    private List<Connection> withRole(Role role) {
        return connections.keySet().stream()
                .filter(connection ->
                        connections.get(connection) == role && !connection.socket.isClosed())
                .toList();
    }

    private synchronized boolean start(Connection connection) {
        if (closed || connections.size() >= maxConnections) return false;
        connection.thread.start();
        connections.put(connection, Role.HANDSHAKING);
        return true;
    }

    private synchronized void setRole(Connection connection, Role role) {
        if (connections.remove(connection) != null) connections.put(connection, role);
    }

    private synchronized void remove(Connection connection) {
        connections.remove(connection);
    }

    /** Closes all connections, and rejects later ones. */
    @Override
    public void close() {
        List<Connection> openConnections;
        synchronized (this) {
            closed = true;
            openConnections = List.copyOf(connections.keySet());
        }
        openConnections.forEach(Connection::close);
    }

    private final class Connection {
        private final Socket socket;
        private final Thread thread;

        Connection(Socket socket, Handler handler) {
            this.socket = socket;
            // A platform thread wakes up faster than a virtual one when the socket is readable.
            this.thread =
                    MemberScope.daemonThread("peer-from-" + socket.getRemoteSocketAddress())
                            .unstarted(() -> run(handler));
        }

        private void run(Handler handler) {
            try {
                handler.serve(role -> setRole(this, role));
            } finally {
                remove(this);
            }
        }

        /** Closes the connection and waits briefly for its thread, which counts until it exits. */
        void evict() {
            close();
            try {
                var unused = thread.join(EVICTION_TIMEOUT);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }

        void close() {
            try {
                socket.close();
            } catch (IOException e) {
                // The socket is unusable either way.
            }
        }
    }
}
