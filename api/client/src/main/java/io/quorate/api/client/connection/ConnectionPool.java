package io.quorate.api.client.connection;

import io.grpc.Deadline;
import io.grpc.Status;
import io.quorate.api.http.grpc.client.GrpcClientConnection;
import io.quorate.api.http.grpc.client.GrpcClientSettings;
import io.quorate.api.http.grpc.server.InProcessChannel;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;

/**
 * Maintains one connection per endpoint, established on first use and re-established after a
 * failure. Endpoints are selected round-robin; one that recently failed is skipped while others are
 * available. Internal to the client.
 *
 * <p>Thread-safe. No blocking operation runs under the monitor; connections are established by
 * executor tasks.
 */
public final class ConnectionPool implements AutoCloseable {
    /** How long a failed endpoint is skipped while others are available. */
    private static final long COOL_DOWN_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** The connection state of one endpoint. Guarded by the monitor of the pool. */
    private static final class EndpointState {
        final ClientEndpoint endpoint;
        @Nullable GrpcClientConnection connection;
        @Nullable CompletableFuture<GrpcClientConnection> pendingConnection;

        /**
         * The {@code System.nanoTime()} at which the cool-down ends. Valid only if {@link #failed}.
         */
        long retryAtNanos;

        boolean failed;

        /** The failure of the latest connection attempt; null if it succeeded or there was none. */
        @Nullable ConnectionException failure;

        void markFailed() {
            failed = true;
            retryAtNanos = System.nanoTime() + COOL_DOWN_NANOS;
        }

        boolean isEligible() {
            return !failed || System.nanoTime() - retryAtNanos >= 0;
        }

        EndpointState(ClientEndpoint endpoint) {
            this.endpoint = endpoint;
        }
    }

    private final ClientConfig config;
    private final TlsSockets tlsSockets;
    private final GrpcClientSettings settings;
    private final Executor executor;
    private final ScheduledExecutorService timer;
    private final ThreadFactory readerThreadFactory;
    private final @Nullable InProcessChannel channel;
    private List<EndpointState> endpointStates;
    private int nextIndex;

    /** Includes replaced connections, which a watch can keep open indefinitely. */
    private final List<GrpcClientConnection> connections = new ArrayList<>();

    private boolean closed;

    /**
     * Creates a pool.
     *
     * @param channel replaces the endpoints; null to use sockets
     */
    public ConnectionPool(
            ClientConfig config,
            GrpcClientSettings settings,
            Executor executor,
            ScheduledExecutorService timer,
            ThreadFactory readerThreadFactory,
            @Nullable InProcessChannel channel) {
        this.channel = channel;
        this.config = config;
        this.tlsSockets = new TlsSockets(config.tls());
        this.settings = settings;
        this.executor = executor;
        this.timer = timer;
        this.readerThreadFactory = readerThreadFactory;
        this.endpointStates =
                parseEndpoints(channel == null ? config.endpoints() : List.of("in-process"));
    }

    private List<EndpointState> parseEndpoints(List<String> endpoints) {
        List<EndpointState> result = new ArrayList<>();
        for (String endpoint : endpoints) {
            result.add(new EndpointState(ClientEndpoint.parse(endpoint, config.tls().isPresent())));
        }
        return result;
    }

    /** Returns whether the member in this process has stopped, and will not be replaced. */
    public boolean hasMemberStopped() {
        return channel != null && channel.closed().getAsBoolean();
    }

    /** Returns whether there will never be another connection. */
    public synchronized boolean isClosed() {
        return closed || hasMemberStopped();
    }

    private static IOException memberStopped() {
        return new IOException("the member has stopped");
    }

    /** Returns the number of endpoints. */
    public synchronized int size() {
        return endpointStates.size();
    }

    /**
     * Returns a connection to the next endpoint. The future fails with an {@link IOException} if
     * that endpoint cannot be reached; the following call then selects another.
     */
    public CompletableFuture<GrpcClientConnection> nextConnection() {
        CompletableFuture<GrpcClientConnection> pendingConnection;
        EndpointState state;
        synchronized (this) {
            if (closed) {
                return CompletableFuture.failedFuture(new IOException("the client is closed"));
            }
            if (hasMemberStopped()) return CompletableFuture.failedFuture(memberStopped());
            state = selectEndpoint();
            if (state.connection != null && state.connection.isUsable()) {
                return CompletableFuture.completedFuture(state.connection);
            }
            if (state.pendingConnection != null) {
                return state.pendingConnection;
            }
            pendingConnection = new CompletableFuture<>();
            state.pendingConnection = pendingConnection;
        }
        try {
            executor.execute(() -> connect(state, pendingConnection));
        } catch (RuntimeException | Error e) {
            onConnectFailed(state, pendingConnection, e);
        }
        return pendingConnection;
    }

    private EndpointState selectEndpoint() {
        for (int i = 0; i < endpointStates.size(); i++) {
            EndpointState state = endpointStates.get((nextIndex + i) % endpointStates.size());
            if (state.isEligible()) {
                nextIndex = (nextIndex + i + 1) % endpointStates.size();
                return state;
            }
        }
        // All endpoints are cooling down, so retry them round-robin.
        EndpointState state = endpointStates.get(nextIndex % endpointStates.size());
        nextIndex = (nextIndex + 1) % endpointStates.size();
        return state;
    }

    private void connect(EndpointState state, CompletableFuture<GrpcClientConnection> result) {
        try {
            GrpcClientConnection connection =
                    channel != null
                            ? connectInProcess(channel)
                            : SocketConnection.open(
                                    state.endpoint,
                                    tlsSockets,
                                    config.connectTimeout(),
                                    settings,
                                    executor,
                                    timer,
                                    readerThreadFactory);
            boolean obsolete;
            synchronized (this) {
                connections.removeIf(old -> !old.isUsable() && old.activeCallCount() == 0);
                connections.add(connection);
                state.connection = connection;
                state.pendingConnection = null;
                state.failed = false;
                state.failure = null;
                obsolete = closed || !endpointStates.contains(state);
            }
            // Before the waiting calls start, because they would keep the connection open.
            if (obsolete && isClosed()) connection.disconnected("the client is closed");
            result.complete(connection);
            if (obsolete) {
                connection.shutdown();
            }
        } catch (IOException | RuntimeException | Error e) {
            onConnectFailed(state, result, e);
        }
    }

    private GrpcClientConnection connectInProcess(InProcessChannel target) throws IOException {
        var server = target.server().get().orElseThrow(ConnectionPool::memberStopped);
        var ticker = Deadline.getSystemTicker();
        var listener = new GrpcClientConnection.Listener() {};
        return server.connect(sink ->
                new GrpcClientConnection(
                        sink, settings, "localhost", false, executor, timer, ticker, listener));
    }

    private void onConnectFailed(
            EndpointState state, CompletableFuture<GrpcClientConnection> result, Throwable e) {
        ConnectionException failure =
                e instanceof ConnectionException connectionException
                        ? connectionException
                        : ConnectionFailures.fromDial(state.endpoint, e);
        synchronized (this) {
            state.pendingConnection = null;
            state.failure = failure;
            state.markFailed();
        }
        result.completeExceptionally(failure);
    }

    /** Returns the failure of each endpoint whose latest connection attempt failed. */
    public synchronized List<ConnectionException> latestFailures() {
        return endpointStates.stream()
                .map(state -> state.failure)
                .filter(Objects::nonNull)
                .toList();
    }

    /**
     * Starts the cool-down of an endpoint after an RPC on its connection failed with UNAVAILABLE.
     */
    public synchronized void markUnavailable(GrpcClientConnection connection) {
        for (EndpointState state : endpointStates) {
            if (state.connection == connection) {
                state.markFailed();
            }
        }
    }

    /**
     * Replaces the endpoints. Connections to removed endpoints close once their RPCs have
     * completed.
     */
    public void replaceEndpoints(List<String> endpoints) {
        List<EndpointState> requestedStates = parseEndpoints(endpoints);
        List<GrpcClientConnection> droppedConnections = new ArrayList<>();
        synchronized (this) {
            List<EndpointState> newStates = new ArrayList<>();
            for (EndpointState state : requestedStates) {
                EndpointState retainedState = state;
                for (EndpointState oldState : endpointStates) {
                    if (oldState.endpoint.equals(state.endpoint)) {
                        retainedState = oldState;
                    }
                }
                newStates.add(retainedState);
            }
            for (EndpointState oldState : endpointStates) {
                if (!newStates.contains(oldState) && oldState.connection != null) {
                    droppedConnections.add(oldState.connection);
                }
            }
            endpointStates = newStates;
            nextIndex = 0;
        }
        droppedConnections.forEach(GrpcClientConnection::shutdown);
    }

    @Override
    public void close() {
        List<GrpcClientConnection> openConnections;
        synchronized (this) {
            closed = true;
            openConnections = List.copyOf(connections);
        }
        for (GrpcClientConnection connection : openConnections) {
            connection.shutdownNow(Status.CANCELLED.withDescription("the client was closed"));
        }
    }
}
