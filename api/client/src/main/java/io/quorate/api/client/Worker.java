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
 * The thread of a recipe. It runs a step again and again, with backoff, until the recipe or the
 * client is closed. No failure ends it, because even a missing permission can be granted later.
 * Thread-safe.
 */
final class Worker {
    private static final System.Logger LOG = System.getLogger("io.quorate.api.client");

    /** The delay after a failure that will probably need an operator. */
    private static final Duration LASTING_FAILURE_DELAY = Duration.ofSeconds(5);

    private final Client client;
    private final String description;
    private final Thread thread;

    /** Completes when the recipe first works, or fails with its first lasting failure. */
    private final CompletableFuture<Void> started = new CompletableFuture<>();

    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private volatile @Nullable StatusRuntimeException lastingFailure;
    private volatile boolean stopped;

    /**
     * Creates a worker that has not started.
     *
     * @param step blocks while the recipe works, and ends promptly after an interrupt
     */
    Worker(Client client, String description, Runnable step) {
        this.client = client;
        this.description = description;
        this.thread =
                Thread.ofPlatform()
                        .daemon()
                        .name("quorate " + description)
                        .unstarted(() -> run(step));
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
     * Starts the thread, and waits until the recipe works. During an outage, it returns after the
     * connect timeout. After a lasting failure or an interrupt, it stops the worker and throws.
     */
    void start() {
        client.addWorker(this);
        thread.start();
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

    /** Called by the step once the recipe works. */
    void markWorking() {
        lastingFailure = null;
        started.complete(null);
    }

    /** Returns why the recipe is not working and may never work again, if that is so. */
    Optional<StatusRuntimeException> lastingFailure() {
        if (!stopped && !client.isClosed()) return Optional.ofNullable(lastingFailure);
        return Optional.of(
                new RequestFailedException(
                        Status.CANCELLED.withDescription(
                                description + ", or its client, is closed")));
    }

    private void run(Runnable step) {
        Backoff backoff = client.rpc().newBackoff();
        String lastMessage = "";
        long delayNanos = 0;
        while (pause(delayNanos)) {
            try {
                step.run();
            } catch (RuntimeException | Error e) {
                if (stopped || client.isClosed() || Thread.interrupted()) continue;
                StatusRuntimeException failure = Failures.of(e);
                lastingFailure = isTransient(client, failure) ? null : failure;
                if (lastingFailure != null) started.completeExceptionally(failure);
                String message =
                        description + " has failed, and will start again: " + failure.getMessage();
                if (!message.equals(lastMessage) && !started.isCompletedExceptionally()) {
                    LOG.log(System.Logger.Level.WARNING, message);
                }
                lastMessage = message;
            } finally {
                delayNanos =
                        lastingFailure == null
                                ? backoff.nextDelayNanos(System.nanoTime())
                                : LASTING_FAILURE_DELAY.toNanos();
            }
        }
        started.completeExceptionally(lastingFailure().orElseThrow());
        client.removeWorker(this);
        ended.complete(null);
    }

    /** Returns false if the worker must end. */
    private boolean pause(long nanos) {
        try {
            // Also clears an interrupt that was meant for the previous step.
            if (!stopped && !client.isClosed()) Thread.sleep(Duration.ofNanos(nanos));
        } catch (InterruptedException e) {
            // Either that, or the worker was stopped.
        }
        return !stopped && !client.isClosed();
    }

    /** Ends the current step, so that the next one starts. */
    void restart() {
        thread.interrupt();
    }

    /** Starts to end the worker, and returns a future for its end. Idempotent. */
    CompletableFuture<Void> stop() {
        stopped = true;
        thread.interrupt();
        return ended;
    }
}
