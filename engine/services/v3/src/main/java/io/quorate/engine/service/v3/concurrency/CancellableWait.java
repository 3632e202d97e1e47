package io.quorate.engine.service.v3.concurrency;

import io.grpc.Context;
import io.grpc.Status;

import java.util.concurrent.Semaphore;

/**
 * Lets a gRPC call wait for a signal from other threads, and wakes it if the call is cancelled.
 * Must be created in the call's context. Only one thread may call {@link #await}; {@link #signal}
 * is thread-safe.
 */
final class CancellableWait implements AutoCloseable {
    private final Semaphore signals = new Semaphore(0);
    private final Context context = Context.current();
    private final Context.CancellationListener cancellationListener =
            cancelled -> signals.release();

    CancellableWait() {
        context.addListener(cancellationListener, Runnable::run);
    }

    /** Wakes the waiting thread. */
    void signal() {
        signals.release();
    }

    /**
     * Blocks until there has been a signal since the previous call.
     *
     * @throws io.grpc.StatusRuntimeException {@code CANCELLED} if the call is cancelled or the
     *     thread is interrupted
     */
    void await() {
        try {
            signals.acquire();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw Status.CANCELLED.withCause(e).asRuntimeException();
        }
        signals.drainPermits();
        if (context.isCancelled()) {
            throw Status.CANCELLED.asRuntimeException();
        }
    }

    @Override
    public void close() {
        context.removeListener(cancellationListener);
    }
}
