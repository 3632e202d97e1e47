package io.quorate.api.http.server.accept;

import static java.lang.System.Logger.Level.TRACE;
import static java.lang.System.Logger.Level.WARNING;

import io.helidon.common.socket.HelidonSocket;
import io.helidon.common.socket.SocketOptions;
import io.helidon.webserver.CloseConnectionException;
import io.helidon.webserver.ConnectionContext;
import io.helidon.webserver.ListenerConfig;
import io.quorate.api.common.LogFields;
import io.quorate.api.common.MemberScope;
import io.quorate.api.common.Watchdog;
import io.quorate.api.http.memory.ConnectionMemory;
import io.quorate.api.http.memory.ServerMemory;
import io.quorate.api.http.memory.StallDetector;
import io.quorate.api.http.memory.UnauthenticatedAllowance;
import io.quorate.api.http.server.helidon.ClientSocket;
import io.quorate.api.tls.TlsProvider;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.security.cert.Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Accepts the connections of a listener, serves each on a virtual thread, and closes those that are
 * idle or stalled, or whose certificate has been revoked. Thread-safe.
 *
 * <p>Each connection is charged to the connections pool, or borrows from the state share until the
 * state needs it. When both are full, a new connection takes one of a few reserve slots, so that
 * health checks and operators still get in. It keeps the slot until memory is available, or until a
 * newer connection needs it.
 *
 * <p>A connection starts in the {@link UnauthenticatedAllowance}. When that is full, or the
 * listener has no file descriptors left, the oldest unauthenticated connection makes room.
 */
public final class ConnectionAcceptor implements AutoCloseable {
    private static final System.Logger LOG = LogFields.logger("io.quorate.api.http.server");

    // The measured heap of an idle connection, including its thread.
    private static final int PLAINTEXT_CONNECTION_BYTES = 6_656;
    private static final int TLS_CONNECTION_BYTES = 15 << 10;

    private static final int RESERVE_SLOTS = 64;

    /** How long a connection keeps its reserve slot at least. Others wait in the accept queue. */
    private static final Duration MIN_RESERVE_TIME = Duration.ofMillis(500);

    private static final Duration LOW_MEMORY_IDLE_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration ACCEPT_RETRY_INTERVAL = Duration.ofSeconds(1);
    private static final Duration ADMISSION_RETRY_INTERVAL = Duration.ofMillis(10);
    private static final Duration WARNING_INTERVAL = Duration.ofMinutes(1);

    private final ServerSocketChannel serverSocket;
    private final ListenerConfig config;
    private final ProtocolSelector protocols;
    private final Function<HelidonSocket, ConnectionContext> contexts;
    private final Predicate<Certificate[]> isRevoked;
    private final ServerMemory memory;
    private final int connectionBytes;
    private final Semaphore descriptors;
    private final Map<AcceptedConnection, Thread> connections = new ConcurrentHashMap<>();

    /** The connections in reserve slots, oldest first. */
    private final Queue<AcceptedConnection> reserve = new ConcurrentLinkedQueue<>();

    private final Thread acceptThread;
    private final Thread monitorThread;

    /** Confined to the accept thread. */
    private long nextWarningNanos = System.nanoTime();

    /**
     * Creates an acceptor, which takes ownership of a bound socket.
     *
     * @param config supplies the socket options, the connection limit and the timeouts
     * @param contexts creates the context of a connection
     * @param isRevoked tests the certificates of a connection
     */
    public ConnectionAcceptor(
            ServerSocketChannel serverSocket,
            ListenerConfig config,
            ProtocolSelector protocols,
            Function<HelidonSocket, ConnectionContext> contexts,
            Predicate<Certificate[]> isRevoked,
            ServerMemory memory) {
        this.isRevoked = isRevoked;
        this.serverSocket = serverSocket;
        this.config = config;
        this.protocols = protocols;
        this.contexts = contexts;
        this.memory = memory;
        this.connectionBytes =
                protocols.isSecure()
                        ? TLS_CONNECTION_BYTES
                                + Integer.getInteger(TlsProvider.CONNECTION_BYTES_PROPERTY, 0)
                        : PLAINTEXT_CONNECTION_BYTES;
        int maxConnections = config.maxTcpConnections();
        this.descriptors = new Semaphore(maxConnections < 0 ? Integer.MAX_VALUE : maxConnections);
        this.acceptThread =
                MemberScope.platformThread()
                        .daemon(false)
                        .name("http-accept")
                        .unstarted(Watchdog.current().essential("http-accept", this::acceptAll));
        this.monitorThread =
                MemberScope.virtualThread()
                        .name("http-monitor")
                        .unstarted(Watchdog.current().essential("http-monitor", this::monitor));
    }

    public void start() {
        acceptThread.start();
        monitorThread.start();
    }

    private void acceptAll() {
        try {
            while (serverSocket.isOpen()) {
                try {
                    admit(accept());
                } catch (IOException | RuntimeException | Error e) {
                    if (!serverSocket.isOpen()) return;
                    // Usually too many open files; back off until some are closed.
                    LOG.log(WARNING, "failed to accept a connection", e);
                    Thread.sleep(ACCEPT_RETRY_INTERVAL);
                }
            }
        } catch (InterruptedException e) {
            throw new AssertionError("unexpected interrupt", e);
        }
    }

    private ClientSocket accept() throws IOException {
        SocketOptions options = config.connectionOptions();
        SocketChannel channel = serverSocket.accept();
        options.configureSocket(channel);
        return new ClientSocket(channel, new ConnectionMemory(memory));
    }

    private void admit(ClientSocket socket) throws InterruptedException {
        if (!awaitRoom()) {
            socket.abort();
            return;
        }
        AcceptedConnection connection = new AcceptedConnection(socket, connectionBytes);
        boolean inReserve = !connection.tryCharge();
        if (inReserve) {
            vacateReserveSlot();
            connection.forceCharge();
            reserve.add(connection);
        }
        socket.memory().markUnauthenticated(connectionBytes, this, connection::evict);
        Thread thread = MemberScope.virtualThread().unstarted(() -> serve(connection, inReserve));
        connections.put(connection, thread);
        thread.start();
    }

    /**
     * Waits for room in the allowance, and takes a descriptor. Others wait in the accept queue.
     *
     * @return false if the listener has been closed
     */
    private boolean awaitRoom() throws InterruptedException {
        UnauthenticatedAllowance allowance = memory.unauthenticated();
        while (serverSocket.isOpen() && !allowance.tryMakeRoom()) {
            Thread.sleep(ADMISSION_RETRY_INTERVAL);
        }
        do {
            if (!serverSocket.isOpen()) return false;
            if (descriptors.availablePermits() == 0) allowance.evictOldestOf(this);
        } while (!descriptors.tryAcquire(ADMISSION_RETRY_INTERVAL.toNanos(), TimeUnit.NANOSECONDS));
        return true;
    }

    private void vacateReserveSlot() throws InterruptedException {
        while (reserve.size() >= RESERVE_SLOTS) {
            AcceptedConnection oldest = reserve.peek();
            if (oldest == null) return;
            if (oldest.age().compareTo(MIN_RESERVE_TIME) < 0) {
                Thread.sleep(ADMISSION_RETRY_INTERVAL);
            } else if (reserve.remove(oldest)) {
                oldest.socket().abort();
                memory.connections().recordRejection();
                warnAboutFullMemory();
            }
        }
    }

    private void warnAboutFullMemory() {
        if (System.nanoTime() - nextWarningNanos < 0) return;
        nextWarningNanos = System.nanoTime() + WARNING_INTERVAL.toNanos();
        LOG.log(
                WARNING,
                "closing new connections because their share of memory is full; reduce the number"
                        + " of connections and watchers, or raise the memory limit",
                LogFields.of("address", protocols.address(), "connections", connections.size()));
    }

    private void serve(AcceptedConnection connection, boolean inReserve) {
        try {
            protocols.startTls(connection.socket(), inReserve);
            connection.serve(protocols, contexts);
        } catch (CloseConnectionException | UncheckedIOException | InterruptedException e) {
            LOG.log(TRACE, "connection closed", e);
        } catch (RuntimeException e) {
            LOG.log(WARNING, "failed to serve a connection", e);
        } finally {
            try {
                connection.socket().close();
            } finally {
                if (inReserve) reserve.remove(connection);
                connections.remove(connection);
                connection.releaseCharge();
                descriptors.release();
            }
        }
    }

    private void monitor() {
        try {
            while (serverSocket.isOpen()) {
                Thread.sleep(StallDetector.CHECK_INTERVAL);
                // Connections in the reserve are already charged.
                if (memory.hasRoom(0, ServerMemory.Priority.LONG_LIVED)) reserve.clear();
                memory.unauthenticated().evictStalled();
                closeIdleAndStalledConnections();
            }
        } catch (InterruptedException e) {
            // The listener is closing.
        }
    }

    private void closeIdleAndStalledConnections() {
        boolean contended = memory.isContended();
        Duration idleTimeout =
                memory.isLow() ? LOW_MEMORY_IDLE_TIMEOUT : config.idleConnectionTimeout();
        for (AcceptedConnection connection : connections.keySet()) {
            if (memory.isLoanDue()) connection.repayLoan();
            if (!connection.socket().isConnected()) continue;
            if (connection.socket().verifiedChain().filter(isRevoked).isPresent()) {
                connection.evict();
            } else if (connection.socket().checkStalled(contended)) {
                memory.connections().recordRejection();
                connection.socket().abort();
            } else if (connection.idleTime().compareTo(idleTimeout) > 0) {
                MemberScope.virtualThread().start(connection::closeGracefully);
            }
        }
    }

    /**
     * Closes the listening socket, and makes the next HTTP/1 response of each connection its last.
     * The address is free when this method returns. Idempotent.
     */
    public void stopAccepting() {
        try {
            serverSocket.close();
        } catch (IOException e) {
            LOG.log(WARNING, "failed to close a listener", e);
        }
        // An interrupt of the accept thread would leak the connection that it is accepting.
        monitorThread.interrupt();
        try {
            acceptThread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        connections.keySet().forEach(connection -> connection.socket().markDraining());
    }

    /**
     * Starts closing the connections that have had no request in progress for longer than the given
     * time. Does not block.
     *
     * @return whether all connections have ended
     */
    public boolean closeIdleConnections(Duration idleTime) {
        for (AcceptedConnection connection : connections.keySet()) {
            if (connection.idleTime().compareTo(idleTime) > 0) {
                MemberScope.virtualThread().start(connection::closeGracefully);
            }
        }
        return connections.isEmpty();
    }

    /**
     * Stops accepting, gives open connections the configured grace period, and then closes them.
     * The address is free when this method returns. Idempotent.
     */
    @Override
    public void close() {
        stopAccepting();
        try {
            List<Thread> threads = new ArrayList<>(connections.values());
            for (AcceptedConnection connection : connections.keySet()) {
                MemberScope.virtualThread().start(connection::closeGracefully);
            }
            long deadlineNanos = System.nanoTime() + config.shutdownGracePeriod().toNanos();
            for (Thread thread : threads) {
                if (!thread.join(Duration.ofNanos(deadlineNanos - System.nanoTime()))) break;
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        connections.forEach((connection, thread) -> {
            connection.closeNow();
            thread.interrupt();
        });
    }
}
