package io.quorate.api.http.server.accept;

import io.helidon.common.buffers.DataReader;
import io.helidon.common.concurrency.limits.FixedLimit;
import io.helidon.common.concurrency.limits.Limit;
import io.helidon.common.socket.HelidonSocket;
import io.helidon.webserver.ConnectionContext;
import io.helidon.webserver.spi.ServerConnection;
import io.helidon.webserver.spi.ServerConnectionSelector;
import io.quorate.api.common.MemberScope;
import io.quorate.api.http.memory.ServerMemory;
import io.quorate.api.http.memory.ServerMemory.Priority;
import io.quorate.api.http.server.helidon.ClientSocket;
import io.quorate.api.http.server.helidon.SocketReaders;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.function.Function;

/**
 * A connection of a {@link ConnectionAcceptor}. Its own thread detects the protocol and then serves
 * it. Any thread may call the other methods.
 */
final class AcceptedConnection {
    private static final Limit UNLIMITED = FixedLimit.create();

    private final ClientSocket socket;
    private final long openedNanos = System.nanoTime();
    private final ServerMemory memory;
    private final int chargedBytes;
    private volatile @Nullable ServerConnection delegate;

    /** Whether the charge is borrowed from the state share. Guarded by this. */
    private boolean borrowed;

    AcceptedConnection(ClientSocket socket, int chargedBytes) {
        this.socket = socket;
        this.memory = socket.memory().server();
        this.chargedBytes = chargedBytes;
    }

    /**
     * Charges the connection, if it fits. Borrowing starts when the connections pool is half full,
     * because streams and watchers need the other half and cannot borrow.
     */
    synchronized boolean tryCharge() {
        if (memory.tryCharge(chargedBytes, Priority.OPPORTUNISTIC)) return true;
        borrowed = memory.tryBorrow(chargedBytes);
        return borrowed || memory.tryCharge(chargedBytes, Priority.LONG_LIVED);
    }

    void forceCharge() {
        memory.connections().forceAcquire(chargedBytes);
    }

    /** Moves a borrowed charge to the connections pool. If it does not fit, closes the socket. */
    synchronized void repayLoan() {
        if (!borrowed) return;
        borrowed = false;
        memory.repay(chargedBytes);
        if (memory.tryCharge(chargedBytes, Priority.LONG_LIVED)) return;
        forceCharge();
        memory.connections().recordRejection();
        socket.abort();
    }

    /** Releases the charge after the connection has ended. */
    synchronized void releaseCharge() {
        socket.memory().close();
        socket.releaseMemory();
        if (borrowed) {
            memory.repay(chargedBytes);
        } else {
            memory.connections().release(chargedBytes);
        }
        borrowed = false;
    }

    /** Serves the connection until it ends. */
    void serve(ProtocolSelector protocols, Function<HelidonSocket, ConnectionContext> contexts)
            throws InterruptedException {
        ServerConnection connection = detectProtocol(protocols).connection(contexts.apply(socket));
        delegate = connection;
        connection.handle(UNLIMITED);
    }

    private ServerConnectionSelector detectProtocol(ProtocolSelector protocols) {
        // A temporary reader, because a reader retains the last bytes that it has read.
        DataReader reader = SocketReaders.of(socket);
        ServerConnectionSelector selector = protocols.detectProtocol(reader);
        socket.unread(reader.readBytes(reader.available()));
        return selector;
    }

    ClientSocket socket() {
        return socket;
    }

    Duration age() {
        return Duration.ofNanos(System.nanoTime() - openedNanos);
    }

    /** Returns how long the connection has had no request in progress. */
    Duration idleTime() {
        ServerConnection connection = delegate;
        return connection == null ? age() : connection.idleTime();
    }

    /** Closes the connection once its requests are complete. May block on the socket. */
    void closeGracefully() {
        ServerConnection connection = delegate;
        if (connection == null) {
            socket.close();
        } else {
            connection.close(false);
        }
    }

    /** Like {@link #closeNow}, but takes no lock of the protocol on the calling thread. */
    void evict() {
        socket.abort();
        if (delegate != null) MemberScope.virtualThread().start(this::closeNow);
    }

    /** Closes the connection and cancels its requests. */
    void closeNow() {
        socket.abort();
        ServerConnection connection = delegate;
        if (connection != null) connection.close(true);
    }
}
