package io.quorate.api.client.connection;

import io.grpc.Status;
import io.quorate.api.http.grpc.client.GrpcClientConnection;
import io.quorate.api.http.grpc.client.GrpcClientSettings;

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
 * One connection for each endpoint, made when it is first needed and again after it is lost. Calls
 * go round the endpoints; one that could not be reached is passed over while others can.
 *
 * <p>Thread-safe. Nothing blocks with the monitor held; connecting is done by tasks.
 */
public final class ConnectionPool implements AutoCloseable {
    /** How long an endpoint that failed is left out while others work. */
    private static final long COOL_DOWN_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** An endpoint and what is known of it; guarded by the monitor of Connections. */
    private static final class EndpointState {
        final ClientEndpoint endpoint;
        GrpcClientConnection connection;
        CompletableFuture<GrpcClientConnection> connecting;

        /** When it may be tried again, as System.nanoTime; meaningful if {@link #failed}. */
        long retryAtNanos;

        boolean failed;

        /** Of the latest connection attempt; null if that succeeded or there was none. */
        ConnectionException failure;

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
    private final GrpcClientSettings settings;
    private final Executor executor;
    private final ScheduledExecutorService timer;
    private final ThreadFactory readerThreadFactory;
    private List<EndpointState> states;
    private int nextIndex;
    private boolean closed;

    public ConnectionPool(
            ClientConfig config,
            GrpcClientSettings settings,
            Executor executor,
            ScheduledExecutorService timer,
            ThreadFactory readerThreadFactory) {
        this.config = config;
        this.settings = settings;
        this.executor = executor;
        this.timer = timer;
        this.readerThreadFactory = readerThreadFactory;
        this.states = parseEndpoints(config.endpoints());
    }

    private List<EndpointState> parseEndpoints(List<String> endpoints) {
        List<EndpointState> result = new ArrayList<>();
        for (String endpoint : endpoints) {
            result.add(new EndpointState(ClientEndpoint.parse(endpoint, config.tls().isPresent())));
        }
        return result;
    }

    /** Endpoints known now. */
    public synchronized int size() {
        return states.size();
    }

    /**
     * A connection for the next call. Completes exceptionally with an {@link IOException} when its
     * endpoint cannot be reached; the next call then goes to another.
     */
    public CompletableFuture<GrpcClientConnection> next() {
        CompletableFuture<GrpcClientConnection> connecting;
        EndpointState state;
        synchronized (this) {
            if (closed) {
                return CompletableFuture.failedFuture(new IOException("the client is closed"));
            }
            state = choose();
            if (state.connection != null && state.connection.isUsable()) {
                return CompletableFuture.completedFuture(state.connection);
            }
            if (state.connecting != null) {
                return state.connecting;
            }
            connecting = new CompletableFuture<>();
            state.connecting = connecting;
        }
        executor.execute(() -> connect(state, connecting));
        return connecting;
    }

    private EndpointState choose() {
        for (int i = 0; i < states.size(); i++) {
            EndpointState state = states.get((nextIndex + i) % states.size());
            if (state.isEligible()) {
                nextIndex = (nextIndex + i + 1) % states.size();
                return state;
            }
        }
        // None is known to work: try them again, one after the other.
        EndpointState state = states.get(nextIndex % states.size());
        nextIndex = (nextIndex + 1) % states.size();
        return state;
    }

    private void connect(EndpointState state, CompletableFuture<GrpcClientConnection> result) {
        try {
            GrpcClientConnection connection =
                    SocketConnection.open(
                            state.endpoint,
                            config.tls(),
                            config.connectTimeout(),
                            settings,
                            executor,
                            timer,
                            readerThreadFactory);
            boolean obsolete;
            synchronized (this) {
                state.connection = connection;
                state.connecting = null;
                state.failed = false;
                state.failure = null;
                obsolete = closed || !states.contains(state);
            }
            result.complete(connection);
            if (obsolete) {
                connection.shutdown();
            }
        } catch (IOException | RuntimeException e) {
            ConnectionException failure =
                    e instanceof ConnectionException diagnosed
                            ? diagnosed
                            : ConnectionFailures.fromDial(state.endpoint, e);
            synchronized (this) {
                state.connecting = null;
                state.failure = failure;
                state.markFailed();
            }
            result.completeExceptionally(failure);
        }
    }

    /** Returns the failure of each endpoint whose latest connection attempt failed. */
    public synchronized List<ConnectionException> failures() {
        return states.stream().map(state -> state.failure).filter(Objects::nonNull).toList();
    }

    /** A call on this connection found its member unavailable: prefer others for now. */
    public synchronized void markUnavailable(GrpcClientConnection connection) {
        for (EndpointState state : states) {
            if (state.connection == connection) {
                state.markFailed();
            }
        }
    }

    /** From now on calls go to these; connections to others end when their calls have. */
    public void replace(List<String> endpoints) {
        List<EndpointState> requested = parseEndpoints(endpoints);
        List<GrpcClientConnection> dropped = new ArrayList<>();
        synchronized (this) {
            List<EndpointState> kept = new ArrayList<>();
            for (EndpointState state : requested) {
                EndpointState retained = state;
                for (EndpointState old : states) {
                    if (old.endpoint.equals(state.endpoint)) {
                        retained = old;
                    }
                }
                kept.add(retained);
            }
            for (EndpointState old : states) {
                if (!kept.contains(old) && old.connection != null) {
                    dropped.add(old.connection);
                }
            }
            states = kept;
            nextIndex = 0;
        }
        dropped.forEach(GrpcClientConnection::shutdown);
    }

    @Override
    public void close() {
        List<GrpcClientConnection> open = new ArrayList<>();
        synchronized (this) {
            closed = true;
            for (EndpointState state : states) {
                if (state.connection != null) {
                    open.add(state.connection);
                }
            }
        }
        for (GrpcClientConnection connection : open) {
            connection.shutdownNow(Status.CANCELLED.withDescription("the client was closed"));
        }
    }
}
