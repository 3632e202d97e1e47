package io.quorate.engine.service.v3.concurrency;

import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Status;
import io.quorate.engine.node.Kv;
import io.quorate.engine.state.model.EtcdError;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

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

    private @Nullable Deadline sessionEnd;
    private final Runnable removeRefusalListener;
    private volatile @Nullable EtcdError failure;

    /** Thrown when the session of the call's external user has ended. */
    static final class SessionEndedException extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    CancellableWait(Kv kv) {
        removeRefusalListener = kv.whileRefusingClients(() -> fail(EtcdError.OUT_OF_SPACE));
        context.addListener(cancellationListener, Runnable::run);
    }

    /** Wakes the waiting thread. */
    void signal() {
        signals.release();
    }

    /** Fails the current wait and all later ones because the member is stopping. Thread-safe. */
    void stop() {
        fail(EtcdError.STOPPED);
    }

    private void fail(EtcdError error) {
        failure = error;
        signal();
    }

    /** Limits later waits to the caller's session. Only the waiting thread may call this. */
    void limitToSession(Duration remaining) {
        sessionEnd = Deadline.after(TimeUnit.NANOSECONDS.convert(remaining), TimeUnit.NANOSECONDS);
    }

    /** Throws {@link SessionEndedException} if the session has ended. */
    void checkSession() {
        if (sessionEnd != null && sessionEnd.isExpired()) throw new SessionEndedException();
    }

    /**
     * Blocks until there has been a signal since the previous call.
     *
     * @throws io.grpc.StatusRuntimeException {@code CANCELLED} if the call is cancelled or the
     *     thread is interrupted
     * @throws SessionEndedException if the session ends first
     * @throws io.quorate.engine.state.model.EtcdException STOPPED after {@link #stop}, or
     *     OUT_OF_SPACE
     */
    void await() {
        try {
            if (sessionEnd == null) {
                signals.acquire();
            } else if (!signals.tryAcquire(
                    sessionEnd.timeRemaining(TimeUnit.NANOSECONDS), TimeUnit.NANOSECONDS)) {
                throw new SessionEndedException();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw Status.CANCELLED.withCause(e).asRuntimeException();
        }
        signals.drainPermits();
        if (context.isCancelled()) {
            throw Status.CANCELLED.asRuntimeException();
        }
        EtcdError error = failure;
        if (error != null) throw error.exception();
    }

    @Override
    public void close() {
        removeRefusalListener.run();
        context.removeListener(cancellationListener);
    }
}
