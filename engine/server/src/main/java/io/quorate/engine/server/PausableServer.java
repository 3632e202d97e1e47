package io.quorate.engine.server;

import io.quorate.api.http.grpc.server.InProcessChannel;
import io.quorate.api.http.grpc.server.InProcessServer;
import io.quorate.engine.server.lifecycle.ServerLifecycle;
import io.quorate.engine.service.http.HealthChecks.Probe;
import io.quorate.engine.state.model.Alarm;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * A server that can stop and start again without terminating. Its in-process clients wait
 * meanwhile. Thread-safe.
 */
public final class PausableServer implements Server {
    /** One start of the server. */
    private record Run(Server server, InProcessChannel channel) {}

    private final Supplier<Server> starter;
    private final CompletableFuture<Void> ready = new CompletableFuture<>();
    private final CompletableFuture<Void> terminated = new CompletableFuture<>();

    /** Null during a pause. Written under this monitor. */
    private volatile @Nullable Run current;

    /** Starts a server. The function does so again after each pause. */
    public PausableServer(Supplier<Server> starter) {
        this.starter = starter;
        resume();
    }

    /** Stops the server, and releases its ports and its data. Does nothing if it has terminated. */
    public synchronized void pause() {
        Run run = current;
        if (run == null || terminated.isDone()) return;
        current = null;
        // The renewals of an idle session would use up the grace period.
        run.channel.server().get().ifPresent(InProcessServer::abort);
        run.server.close();
    }

    /** Starts a paused server again, or throws and leaves it paused. */
    public synchronized void resume() {
        if (current != null || terminated.isDone()) return;
        Server server = starter.get();
        var run = new Run(server, server.channel());
        current = run;
        forward(run, server.ready(), ready);
        forward(run, server.terminated(), terminated);
    }

    private void forward(Run run, CompletableFuture<Void> source, CompletableFuture<Void> target) {
        var _ =
                source.whenComplete((_, failure) -> {
                    if (!run.equals(current)) return;
                    if (failure == null) target.complete(null);
                    else target.completeExceptionally(failure);
                });
    }

    private Optional<Server> running() {
        return Optional.ofNullable(current).map(Run::server);
    }

    @Override
    public InProcessChannel channel() {
        return new InProcessChannel(
                () -> {
                    Run run = current;
                    return run == null ? Optional.empty() : run.channel.server().get();
                },
                this::isClosed,
                this::refusal);
    }

    /** A server that a pause has closed after the first read does not count. */
    private boolean isClosed() {
        Run run = current;
        return run == null
                ? terminated.isDone()
                : run.channel.closed().getAsBoolean() && run.equals(current);
    }

    private Optional<String> refusal() {
        Run run = current;
        if (run == null) {
            return terminated.isDone() ? Optional.of(ServerLifecycle.STOPPED) : Optional.empty();
        }
        Optional<String> reason = run.channel.refusal().get();
        return reason.isEmpty() || run.equals(current) ? reason : Optional.empty();
    }

    @Override
    public CompletableFuture<Void> ready() {
        return ready.copy();
    }

    @Override
    public CompletableFuture<Void> terminated() {
        return terminated.copy();
    }

    @Override
    public Optional<String> probe(Probe probe) {
        Run run = current;
        if (run != null) return run.server.probe(probe);
        return refusal()
                .or(() -> Optional.of("the member is paused").filter(_ -> probe != Probe.LIVEZ));
    }

    @Override
    public List<Alarm> alarms() {
        return running().map(Server::alarms).orElse(List.of());
    }

    @Override
    public String metrics() {
        return running().map(Server::metrics).orElse("");
    }

    @Override
    public synchronized void close() {
        Run run = current;
        if (run != null) {
            run.server.close();
        } else {
            ready.cancel(false);
            terminated.complete(null);
        }
    }
}
