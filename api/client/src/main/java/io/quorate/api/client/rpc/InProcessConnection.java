package io.quorate.api.client.rpc;

import io.grpc.Channel;
import io.grpc.Status;
import io.quorate.api.client.connection.ConnectionException;
import io.quorate.api.client.endpoint.ClientEndpoint;
import io.quorate.api.http.grpc.client.GrpcClientSettings;
import io.quorate.api.http.grpc.server.InProcessChannel;
import io.quorate.api.http.grpc.server.InProcessServer;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** The connection to a member in this process. Callers wait while the member is not ready. */
final class InProcessConnection implements Connections {
    private final InProcessChannel channel;
    private final GrpcClientSettings settings;
    private final Executor executor;
    private final ScheduledExecutorService timer;

    /** To the latest server. The calls of an earlier one end with that server. */
    private volatile InProcessServer.@Nullable Connection connection;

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
    public CompletableFuture<Channel> acquire() {
        var result = new CompletableFuture<Channel>();
        serve(result);
        return result;
    }

    private void serve(CompletableFuture<Channel> result) {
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

    private Channel connect(InProcessServer server) {
        InProcessServer.Connection latest = connection;
        return latest != null && latest.server().equals(server)
                ? latest
                : replaceConnection(server);
    }

    private synchronized Channel replaceConnection(InProcessServer server) {
        InProcessServer.Connection latest = connection;
        if (closed) throw Statuses.CLIENT_CLOSED.asRuntimeException();
        if (latest == null || !latest.server().equals(server)) {
            latest = server.connect(settings);
            connection = latest;
        }
        return latest;
    }

    @Override
    public Optional<ClientEndpoint> endpointOf(Channel connection) {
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
        InProcessServer.Connection latest;
        synchronized (this) {
            closed = true;
            latest = connection;
        }
        if (latest != null) latest.close(Statuses.CLIENT_CLOSED);
    }
}
