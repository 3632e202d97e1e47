package io.quorate.engine.server;

import io.quorate.api.http.grpc.server.InProcessChannel;
import io.quorate.engine.service.http.HealthChecks.Probe;
import io.quorate.engine.state.model.Alarm;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * A process's member, as its launcher sees it. Thread-safe. After an interrupt, {@link #probe},
 * {@link #alarms} and {@link #metrics} throw a {@link java.util.concurrent.CancellationException}.
 */
public sealed interface Server extends AutoCloseable
        permits EtcdServer, ManagedServer, PausableServer {
    /**
     * Returns a future that completes when client requests are first served, or exceptionally if
     * the server stops before.
     */
    CompletableFuture<Void> ready();

    /**
     * Returns a future that completes when the server has stopped: normally after {@link #close},
     * otherwise exceptionally with the cause.
     */
    CompletableFuture<Void> terminated();

    /**
     * Returns the channel for clients in this process. Their calls wait until a member is ready,
     * and fail once this server is closing, has failed or was removed from its cluster.
     */
    InProcessChannel channel();

    /**
     * Runs the checks of {@code /livez} or {@code /readyz}, and returns why they have failed, if
     * they have. Blocks for up to the request timeout.
     */
    Optional<String> probe(Probe probe);

    /** Returns the active alarms, or none while no member runs. */
    List<Alarm> alarms();

    /** Returns the text of {@code /metrics}, which is empty once the server is closing. */
    String metrics();

    /** Shuts down gracefully. Idempotent; a concurrent call waits for the first. */
    @Override
    void close();
}
