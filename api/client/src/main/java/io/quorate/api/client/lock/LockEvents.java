package io.quorate.api.client.lock;

import io.grpc.Status;
import io.quorate.api.client.LeaseNotFoundException;
import io.quorate.api.client.LockStatistics;
import io.quorate.api.client.SessionLoss;
import io.quorate.api.client.call.Callbacks;
import io.quorate.api.client.rpc.RpcClient;
import io.quorate.api.common.LogLimiter;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Counts a client's locks, waits and losses, and reports the losses. Thread-safe; never blocks. */
public final class LockEvents {
    private final RpcClient rpc;
    private final Callbacks callbacks;
    private final List<Consumer<SessionLoss>> listeners = new CopyOnWriteArrayList<>();
    private final Map<String, HeldLock> heldByName = new ConcurrentHashMap<>();
    private final LogLimiter logLimiter = LogLimiter.forWarningsUnderLoad();
    private final AtomicLong waiting = new AtomicLong();
    private final AtomicLong waits = new AtomicLong();

    /** In nanoseconds, the waits of many threads would overflow within weeks. */
    private final AtomicLong waitMicros = new AtomicLong();

    private final AtomicLong lostLocks = new AtomicLong();
    private final AtomicLong lostSessions = new AtomicLong();

    public LockEvents(RpcClient rpc, Callbacks callbacks) {
        this.rpc = rpc;
        this.callbacks = callbacks;
    }

    public void addListener(Consumer<SessionLoss> listener) {
        listeners.add(listener);
    }

    /** Returns the argument for {@link #onWaitEnded}. */
    long onWaitStarted() {
        waiting.incrementAndGet();
        return System.nanoTime();
    }

    void onWaitEnded(long startNanos) {
        waitMicros.addAndGet((System.nanoTime() - startNanos) / 1000);
        waits.incrementAndGet();
        waiting.decrementAndGet();
    }

    void onAcquired(HeldLock lock) {
        heldByName.put(lock.name(), lock);
    }

    void onNoLongerHeld(HeldLock lock) {
        heldByName.remove(lock.name(), lock);
    }

    @Nullable HeldLock holderOf(String name) {
        return heldByName.get(name);
    }

    /** Runs a listener of the application on a dedicated thread. */
    void callListener(Runnable listener) {
        callbacks.call(listener);
    }

    /**
     * Ignores what the application has closed itself. A lost session has one line for all its
     * locks.
     */
    void onLockLost(String name, Throwable reason, boolean withSession) {
        if (Status.fromThrowable(reason).getCode() == Status.Code.CANCELLED) return;
        lostLocks.incrementAndGet();
        if (!withSession) {
            warnSometimes(() -> "the lock \"" + name + "\" was lost: " + describe(reason));
        }
    }

    public void onSessionLost(SessionLoss loss, String purpose) {
        if (loss.cause().getStatus().getCode() == Status.Code.CANCELLED) return;
        lostSessions.incrementAndGet();
        String message =
                "the session %x of %s was lost: %s"
                        .formatted(loss.leaseId(), purpose, describe(loss.cause()));
        if (loss.isShared()) rpc.log(System.Logger.Level.WARNING, message);
        else warnSometimes(() -> message);
        listeners.forEach(listener -> callbacks.call(() -> listener.accept(loss)));
    }

    private static String describe(Throwable reason) {
        if (reason instanceof LeaseNotFoundException) return "its lease has expired or was revoked";
        Throwable cause = reason.getCause();
        return Status.fromThrowable(reason).getDescription()
                + (cause == null ? "" : "; the last error was " + cause.getMessage());
    }

    private void warnSometimes(Supplier<String> message) {
        logLimiter
                .tryAcquire(System.nanoTime())
                .ifPresent(omitted ->
                        rpc.log(
                                System.Logger.Level.WARNING,
                                message.get()
                                        + (omitted == 0
                                                ? ""
                                                : " ("
                                                        + omitted
                                                        + " earlier losses were not logged)")));
    }

    public LockStatistics statistics() {
        return new LockStatistics(
                heldByName.size(),
                waiting.get(),
                waits.get(),
                Duration.of(waitMicros.get(), ChronoUnit.MICROS),
                lostLocks.get(),
                lostSessions.get());
    }
}
