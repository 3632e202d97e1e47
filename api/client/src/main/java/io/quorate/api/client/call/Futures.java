package io.quorate.api.client.call;

import io.grpc.Deadline;
import io.grpc.Status;
import io.quorate.api.client.OutcomeUnknownException;
import io.quorate.api.client.RequestFailedException;
import io.quorate.api.client.rpc.RpcClient;
import io.quorate.api.client.rpc.Statuses;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Waits for the futures of the client. */
public final class Futures {
    private Futures() {}

    /**
     * Waits for a future, without cancelling it, and returns whether it is done.
     *
     * @param deadline null for none
     * @throws RequestFailedException CANCELLED after an interrupt
     */
    public static boolean awaitDone(CompletableFuture<?> future, @Nullable Deadline deadline) {
        try {
            if (deadline == null) future.get();
            else future.get(deadline.timeRemaining(TimeUnit.NANOSECONDS), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            throw Failures.interrupted(e);
        } catch (ExecutionException | CancellationException | TimeoutException e) {
            // The caller inspects the future.
        }
        return future.isDone();
    }

    /** Returns the result of a completed future, or throws its failure with a public type. */
    public static <T> T resultOf(CompletableFuture<T> done) {
        try {
            return done.join();
        } catch (CompletionException e) {
            throw Failures.of(e);
        }
    }

    /** Waits for a future, without cancelling it, and returns its result like {@link #resultOf}. */
    public static <T> T await(CompletableFuture<T> future) {
        awaitDone(future, null);
        return resultOf(future);
    }

    /** Returns a future that completes normally with another one, or after a timeout. */
    public static CompletableFuture<Void> atMost(
            CompletableFuture<?> future, Duration timeout, RpcClient rpc) {
        var done = new CompletableFuture<Void>();
        Future<?> timer =
                rpc.scheduleTask(
                        true, () -> done.complete(null), TimeUnit.NANOSECONDS.convert(timeout));
        var unused =
                future.whenComplete((result, failure) -> {
                    timer.cancel(false);
                    done.complete(null);
                });
        return done;
    }

    public static Deadline deadlineAfter(Duration timeout) {
        return Deadline.after(TimeUnit.NANOSECONDS.convert(timeout), TimeUnit.NANOSECONDS);
    }

    /** Waits until a future is done or the timeout has passed. Keeps the interrupt status. */
    public static void awaitUninterruptibly(CompletableFuture<?> future, Duration timeout) {
        long deadlineNanos = System.nanoTime() + TimeUnit.NANOSECONDS.convert(timeout);
        boolean interrupted = Thread.interrupted();
        while (!future.isDone() && deadlineNanos - System.nanoTime() > 0) {
            try {
                future.get(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
            } catch (InterruptedException e) {
                interrupted = true;
            } catch (ExecutionException | CancellationException | TimeoutException e) {
                // The caller inspects the future.
            }
        }
        if (interrupted) Thread.currentThread().interrupt();
    }

    /**
     * Returns the result of a persistent call that releases a lock or a lease.
     *
     * @throws OutcomeUnknownException if the call has not succeeded in time. It then continues
     */
    public static <T> T awaitRelease(CompletableFuture<T> release, RpcClient rpc) {
        awaitUninterruptibly(release, rpc.giveUpTimeout());
        if (!release.isDone()) {
            throw new OutcomeUnknownException(
                    Status.DEADLINE_EXCEEDED.withDescription(
                            "no member has confirmed the release; the client keeps trying until it is closed"),
                    null);
        }
        try {
            return release.join();
        } catch (CompletionException e) {
            throw Failures.of(e, !Statuses.hadNoEffect(Status.fromThrowable(e)));
        }
    }
}
