package io.quorate.engine.service.v3.concurrency;

import io.grpc.Context;
import io.grpc.Status;

import java.util.concurrent.Semaphore;

/**
 * How a call's thread waits for news from other threads without outliving its client. Made in the
 * call's thread; {@link #await} is for one thread, {@link #signals} for any.
 */
final class CancellableWait implements AutoCloseable {
    private final Semaphore signals = new Semaphore(0);
    private final Context context = Context.current();
    private final Context.CancellationListener cancellationListener =
            cancelled -> signals.release();

    CancellableWait() {
        context.addListener(cancellationListener, Runnable::run);
    }

    /** Something has happened that waiting threads may want to look at. */
    void signal() {
        signals.release();
    }

    /**
     * Waits for news since the last call.
     *
     * @throws io.grpc.StatusRuntimeException CANCELLED when nobody waits for the answer any more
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
