package io.quorate.api.client;

import io.grpc.Status;
import io.quorate.api.client.rpc.RpcClient;
import io.quorate.api.client.rpc.Statuses;

import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Waits for work that must go on even if the waiting thread is interrupted. */
final class Futures {
    private Futures() {}

    /** Waits until a future is done or the timeout has passed. Keeps the interrupt status. */
    static void awaitUninterruptibly(CompletableFuture<?> future, Duration timeout) {
        long deadlineNanos = System.nanoTime() + timeout.toNanos();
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
    static <T> T awaitRelease(CompletableFuture<T> release, RpcClient rpc) {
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
