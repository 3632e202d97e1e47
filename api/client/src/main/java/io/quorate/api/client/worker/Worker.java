package io.quorate.api.client.worker;

import io.grpc.Deadline;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.RequestFailedException;
import io.quorate.api.client.call.Failures;
import io.quorate.api.client.call.Futures;
import io.quorate.api.client.rpc.Backoff;
import io.quorate.api.client.rpc.RpcClient;
import io.quorate.api.client.rpc.Statuses;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Runs the rounds of a recipe, one after the other and with backoff, until the recipe or the client
 * is closed. No failure ends it, because even a missing permission can be granted later. It has no
 * thread of its own. Thread-safe.
 */
public final class Worker {
    /** One attempt to make a recipe work, which lasts for as long as it does. */
    public interface Round {
        /**
         * Starts the round, and returns a future for its end. Must not block.
         *
         * @param stop completes if the round must end promptly
         */
        CompletableFuture<?> start(CompletableFuture<Void> stop);
    }

    /**
     * A time without rounds.
     *
     * @param idle completes once the last round has ended
     */
    private record Suspension(CompletableFuture<Void> idle, CompletableFuture<Void> resumed) {}

    /** The delay after a failure that will probably need an operator. */
    private static final Duration LASTING_FAILURE_DELAY = Duration.ofSeconds(5);

    private final RpcClient rpc;
    private final Runnable onClusterAnswered;
    private final String description;
    private final Round round;

    /**
     * Completes when the recipe works, or fails with a lasting failure. A resumption replaces it.
     */
    private volatile CompletableFuture<Void> started = new CompletableFuture<>();

    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    /** Ends the current round or pause. */
    private volatile CompletableFuture<Void> signal = new CompletableFuture<>();

    private volatile @Nullable StatusRuntimeException lastingFailure;
    private volatile @Nullable Suspension suspension;
    private volatile @Nullable Thread taskThread;
    private volatile boolean stopped;

    // Used between the rounds.
    private final Backoff backoff;
    private String lastMessage = "";

    public Worker(RpcClient rpc, Runnable onClusterAnswered, String description, Round round) {
        this.rpc = rpc;
        this.onClusterAnswered = onClusterAnswered;
        this.description = description;
        this.round = round;
        this.backoff = rpc.newBackoff();
    }

    /** Starts the first round, and returns a future for the end of the worker. */
    CompletableFuture<Void> start() {
        startRound();
        return ended;
    }

    /**
     * Waits until the recipe works or an alarm blocks it. Later failures are only logged.
     *
     * @return false if the deadline has passed
     * @throws RequestFailedException after a lasting failure or an interrupt
     */
    boolean awaitStart(Deadline deadline) {
        CompletableFuture<Void> start = started;
        if (!Futures.awaitDone(start, deadline) && start.complete(null)) return false;
        // Another thread may close a recipe while its client resumes.
        if (!stopped || rpc.isClosing()) Futures.resultOf(start);
        return true;
    }

    /**
     * Ends the current round, and returns a future for that. The caller serializes this with {@link
     * #resume}.
     */
    CompletableFuture<?> suspend() {
        Suspension current = suspension;
        if (current == null) {
            current = new Suspension(new CompletableFuture<>(), new CompletableFuture<>());
            suspension = current;
            signal.complete(null);
        }
        return unlessCalledByTask(CompletableFuture.anyOf(current.idle, ended));
    }

    /** Names the application's thread for which the current round waits. */
    public void setTaskThread(Thread thread) {
        taskThread = thread;
    }

    /** Returns a future for the end of a round, which that thread must not wait for. */
    public CompletableFuture<?> unlessCalledByTask(CompletableFuture<?> roundEnded) {
        return Thread.currentThread().equals(taskThread)
                ? CompletableFuture.completedFuture(null)
                : roundEnded;
    }

    void resume() {
        Suspension current = suspension;
        if (current == null) return;
        started = new CompletableFuture<>();
        if (ended.isDone()) started.complete(null);
        suspension = null;
        current.idle.complete(null);
        current.resumed.complete(null);
    }

    /** Called by the round once the recipe works. */
    public void markWorking() {
        lastingFailure = null;
        onClusterAnswered.run();
        started.complete(null);
    }

    /** Returns why the recipe is not working and may never work again, if that is so. */
    public Optional<StatusRuntimeException> lastingFailure() {
        if (!mustEnd()) return Optional.ofNullable(lastingFailure);
        return Optional.of(
                new RequestFailedException(
                        Status.CANCELLED.withDescription(
                                description + ", or its client, is closed")));
    }

    private boolean mustEnd() {
        return stopped || rpc.isClosing();
    }

    private CompletableFuture<Void> newSignal() {
        var next = new CompletableFuture<Void>();
        signal = next;
        if (mustEnd()) next.complete(null);
        return next;
    }

    private void startRound() {
        CompletableFuture<Void> stop = newSignal();
        if (mustEnd()) {
            ended.complete(null);
            started.completeExceptionally(lastingFailure().orElseThrow());
            return;
        }
        Suspension current = suspension;
        if (current != null) {
            current.idle.complete(null);
            var unused =
                    CompletableFuture.anyOf(stop, current.resumed)
                            .thenRunAsync(this::startRound, rpc.tasks(false));
            return;
        }
        var unused =
                CompletableFuture.completedFuture(stop)
                        .thenCompose(round::start)
                        .whenCompleteAsync(
                                (result, failure) -> pause(stop.isDone() ? null : failure),
                                rpc.tasks(false));
    }

    private void pause(@Nullable Throwable failure) {
        if (failure != null && !mustEnd()) report(Failures.of(failure));
        long delayNanos =
                lastingFailure == null
                        ? backoff.nextDelayNanos(System.nanoTime())
                        : LASTING_FAILURE_DELAY.toNanos();
        CompletableFuture<Void> pause = newSignal();
        if (suspension != null) pause.complete(null);
        var unusedTimer = rpc.schedule(() -> pause.complete(null), delayNanos);
        var unused = pause.thenRunAsync(this::startRound, rpc.tasks(false));
    }

    private void report(StatusRuntimeException failure) {
        // An application must start during an alarm, because it may be what repairs the cluster.
        boolean isAlarm = Statuses.isAlarm(failure.getStatus());
        lastingFailure = isAlarm || Failures.isTransient(rpc, failure) ? null : failure;
        if (isAlarm || lastingFailure != null) onClusterAnswered.run();
        if (isAlarm) started.complete(null);
        boolean isThrown = lastingFailure != null && started.completeExceptionally(failure);
        String message = description + " has failed, and will start again: " + failure.getMessage();
        if (!message.equals(lastMessage) && !isThrown) {
            rpc.log(System.Logger.Level.WARNING, message);
        }
        lastMessage = isThrown ? "" : message;
    }

    /** Starts to end the worker, and returns a future for its end. Idempotent. */
    public CompletableFuture<Void> stop() {
        stopped = true;
        signal.complete(null);
        return ended;
    }
}
