package io.quorate.api.client.rpc;

import io.grpc.Deadline;
import io.grpc.Status;
import io.quorate.api.client.connection.ConnectionException;
import io.quorate.api.client.endpoint.ClientEndpoint;
import io.quorate.api.http.grpc.client.GrpcClientConnection;
import io.quorate.api.http.grpc.client.GrpcClientSettings;
import io.quorate.api.http.grpc.server.InProcessChannel;
import io.quorate.api.http.grpc.server.InProcessServer;

import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;

/** The connection to a member in this process. Callers wait while the member is not ready. */
final class InProcessConnection implements Connections {
    private final InProcessChannel channel;
    private final GrpcClientSettings settings;
    private final Executor executor;
    private final ScheduledExecutorService timer;

    /** Includes replaced connections that still have calls. */
    private final Deque<GrpcClientConnection> connections = new ConcurrentLinkedDeque<>();

    private final ReentrantLock connectLock = new ReentrantLock();
    private volatile boolean closed;

    InProcessConnection(
            InProcessChannel channel,
            GrpcClientSettings settings,
            Executor executor,
            ScheduledExecutorService timer) {
        this.channel = channel;
        this.settings = settings;
        this.executor = executor;
        this.timer = timer;
    }

    @Override
    public CompletableFuture<GrpcClientConnection> acquire() {
        var result = new CompletableFuture<GrpcClientConnection>();
        serve(result);
        return result;
    }

    private void serve(CompletableFuture<GrpcClientConnection> result) {
        try {
            if (closed) throw Statuses.CLIENT_CLOSED.asRuntimeException();
            Optional<String> refusal = channel.refusal().get();
            if (refusal.isPresent()) {
                // While the channel is open, UNAVAILABLE would be retried.
                Status status = isClosed() ? Status.UNAVAILABLE : Status.FAILED_PRECONDITION;
                throw status.withDescription(refusal.get()).asRuntimeException();
            }
            Optional<InProcessServer> server = channel.server().get();
            if (server.isPresent()) {
                result.complete(connect(server.get()));
            } else if (!result.isDone()) {
                var unused =
                        timer.schedule(
                                () -> executor.execute(() -> serve(result)),
                                POLL_MILLIS,
                                TimeUnit.MILLISECONDS);
            }
        } catch (RejectedExecutionException e) {
            result.completeExceptionally(Statuses.CLIENT_CLOSED.asRuntimeException());
        } catch (RuntimeException | Error e) {
            result.completeExceptionally(e);
        }
    }

    private GrpcClientConnection connect(InProcessServer server) {
        GrpcClientConnection latest = connections.peekLast();
        if (latest != null && latest.isUsable()) return latest;
        connectLock.lock();
        try {
            connections.removeIf(old -> !old.isUsable() && old.activeCallCount() == 0);
            latest = connections.peekLast();
            if (latest != null && latest.isUsable()) return latest;
            var ticker = Deadline.getSystemTicker();
            var listener = new GrpcClientConnection.Listener() {};
            latest =
                    server.connect(sink ->
                            new GrpcClientConnection(
                                    sink,
                                    settings,
                                    "localhost",
                                    false,
                                    executor,
                                    timer,
                                    ticker,
                                    listener));
            connections.add(latest);
        } finally {
            connectLock.unlock();
        }
        if (closed) latest.disconnected("the client was closed");
        return latest;
    }

    @Override
    public Optional<ClientEndpoint> endpointOf(GrpcClientConnection connection) {
        return Optional.empty();
    }

    @Override
    public void avoid(ClientEndpoint address) {
        // There is no other member to use.
    }

    @Override
    public List<ConnectionException> latestFailures() {
        return List.of();
    }

    @Override
    public boolean isClosed() {
        return closed || channel.closed().getAsBoolean();
    }

    @Override
    public void close() {
        closed = true;
        connections.forEach(connection -> connection.shutdownNow(Statuses.CLIENT_CLOSED));
    }
}
