package io.quorate.api.client;

import io.grpc.Deadline;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.rpc.Backoff;
import io.quorate.api.client.rpc.RetryPolicy;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Runs the rounds of a recipe, one after the other and with backoff, until the recipe or the client
 * is closed. No failure ends it, because even a missing permission can be granted later. It has no
 * thread of its own. Thread-safe.
 */
final class Worker {
    /** One attempt to make a recipe work, which lasts for as long as it does. */
    interface Round {
        /**
         * Starts the round, and returns a future for its end. Must not block.
         *
         * @param stop completes if the round must end promptly
         */
        CompletableFuture<?> start(CompletableFuture<Void> stop);
    }

    /** The delay after a failure that will probably need an operator. */
    private static final Duration LASTING_FAILURE_DELAY = Duration.ofSeconds(5);

    private final Client client;
    private final String description;
    private final Round round;

    /** Completes when the recipe first works, or fails with its first lasting failure. */
    private final CompletableFuture<Void> started = new CompletableFuture<>();

    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    /** Ends the current round or pause. */
    private volatile CompletableFuture<Void> signal = new CompletableFuture<>();

    private volatile @Nullable StatusRuntimeException lastingFailure;
    private volatile boolean stopped;

    // Used between the rounds.
    private final Backoff backoff;
    private String lastMessage = "";

    /** Creates a worker that has not started. */
    Worker(Client client, String description, Round round) {
        this.client = client;
        this.description = description;
        this.round = round;
        this.backoff = client.rpc().newBackoff();
    }

    /** Returns whether a failure is a normal part of an outage, a compaction or a restore. */
    static boolean isTransient(Client client, StatusRuntimeException failure) {
        return !client.isClosed()
                && !client.rpc().isMisconfigured(failure.getStatus())
                && (failure instanceof LeaseNotFoundException
                        || failure instanceof CompactedException
                        || failure instanceof HistoryChangedException
                        || failure.getStatus().getCode() == Status.Code.DEADLINE_EXCEEDED
                        || client.rpc().isRetryable(failure.getStatus(), RetryPolicy.PERSISTENT));
    }

    /**
     * Starts the first round, and waits until the recipe works. During an outage, it returns after
     * the connect timeout. After a lasting failure or an interrupt, it stops the worker and throws.
     */
    void start() {
        client.addWorker(this);
        startRound();
        try {
            Deadline deadline = Futures.deadlineAfter(client.config().connectTimeout());
            // From now on, failures are logged instead of thrown.
            if (!Futures.awaitDone(started, deadline)) started.complete(null);
            Futures.resultOf(started);
        } catch (RuntimeException e) {
            var unused = stop();
            throw e;
        }
    }

    /** Called by the round once the recipe works. */
    void markWorking() {
        lastingFailure = null;
        started.complete(null);
    }

    /** Returns why the recipe is not working and may never work again, if that is so. */
    Optional<StatusRuntimeException> lastingFailure() {
        if (!mustEnd()) return Optional.ofNullable(lastingFailure);
        return Optional.of(
                new RequestFailedException(
                        Status.CANCELLED.withDescription(
                                description + ", or its client, is closed")));
    }

    private boolean mustEnd() {
        return stopped || client.isClosed();
    }

    private CompletableFuture<Void> newSignal() {
        var next = new CompletableFuture<Void>();
        signal = next;
        if (mustEnd()) next.complete(null);
        return next;
    }

    private void startRound() {
        CompletableFuture<Void> stop = newSignal();
        if (stop.isDone()) {
            started.completeExceptionally(lastingFailure().orElseThrow());
            client.removeWorker(this);
            ended.complete(null);
            return;
        }
        var unused =
                CompletableFuture.completedFuture(stop)
                        .thenCompose(round::start)
                        .whenCompleteAsync(
                                (result, failure) -> pause(failure), client.rpc().tasks(false));
    }

    private void pause(@Nullable Throwable failure) {
        if (failure != null && !mustEnd()) report(Failures.of(failure));
        long delayNanos =
                lastingFailure == null
                        ? backoff.nextDelayNanos(System.nanoTime())
                        : LASTING_FAILURE_DELAY.toNanos();
        CompletableFuture<Void> pause = newSignal();
        var unusedTimer = client.rpc().schedule(() -> pause.complete(null), delayNanos);
        var unused = pause.thenRunAsync(this::startRound, client.rpc().tasks(false));
    }

    private void report(StatusRuntimeException failure) {
        lastingFailure = isTransient(client, failure) ? null : failure;
        if (lastingFailure != null) started.completeExceptionally(failure);
        String message = description + " has failed, and will start again: " + failure.getMessage();
        if (!message.equals(lastMessage) && !started.isCompletedExceptionally()) {
            client.rpc().log(System.Logger.Level.WARNING, message);
        }
        lastMessage = message;
    }

    /** Starts to end the worker, and returns a future for its end. Idempotent. */
    CompletableFuture<Void> stop() {
        stopped = true;
        signal.complete(null);
        return ended;
    }
}
