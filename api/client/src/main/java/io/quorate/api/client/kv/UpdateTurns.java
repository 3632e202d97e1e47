package io.quorate.api.client.kv;

import io.grpc.Deadline;
import io.quorate.api.client.RequestFailedException;
import io.quorate.api.client.call.Failures;
import io.quorate.api.client.rpc.RpcClient;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/**
 * Lets the threads of a client update a key one at a time. Without it, all but one of their
 * transactions would fail, and each failure costs a log entry. Correctness does not depend on it.
 * Thread-safe.
 */
public final class UpdateTurns {
    /**
     * How long a turn lasts before one waiter goes ahead anyway. On Java 21, waiters that are
     * pinned to their carriers could otherwise keep the current thread from running.
     */
    private static final long MAX_TURN_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final class Turn {
        final ReentrantLock lock = new ReentrantLock(true);
        final AtomicLong startNanos = new AtomicLong(System.nanoTime());

        volatile long successNanos = System.nanoTime();

        /** Guarded by the map's entry. */
        int users;
    }

    private final RpcClient rpc;
    private final Map<String, Turn> turns = new ConcurrentHashMap<>();

    public UpdateTurns(RpcClient rpc) {
        this.rpc = rpc;
    }

    /**
     * Waits for the key's turn, and runs an update.
     *
     * @throws RequestFailedException DEADLINE_EXCEEDED if the wait exceeds the call timeout, or if
     *     no update succeeds for as long as a call is retried; CANCELLED after an interrupt
     */
    public <T> T run(String key, Supplier<T> update) {
        Turn turn =
                turns.compute(
                        key,
                        (same, existing) -> {
                            Turn used = existing == null ? new Turn() : existing;
                            used.users++;
                            return used;
                        });
        boolean isLocked = false;
        try {
            isLocked = await(turn);
            T result = update.get();
            turn.successNanos = System.nanoTime();
            return result;
        } finally {
            if (isLocked) turn.lock.unlock();
            turns.computeIfPresent(key, (same, used) -> --used.users == 0 ? null : used);
        }
    }

    /** Returns false if the caller goes ahead without the lock. */
    private boolean await(Turn turn) {
        Deadline deadline = RpcClient.deadlineAfter(rpc.config().callTimeout());
        long arrivalNanos = System.nanoTime();
        try {
            while (true) {
                long left =
                        deadline == null
                                ? MAX_TURN_NANOS
                                : deadline.timeRemaining(TimeUnit.NANOSECONDS);
                if (turn.lock.tryLock(Math.min(left, MAX_TURN_NANOS), TimeUnit.NANOSECONDS)) {
                    turn.startNanos.set(System.nanoTime());
                    return true;
                }
                long now = System.nanoTime();
                boolean isStalled =
                        Math.min(now - arrivalNanos, now - turn.successNanos)
                                > TimeUnit.NANOSECONDS.convert(rpc.giveUpTimeout());
                if (isStalled || (deadline != null && deadline.isExpired())) {
                    throw new RequestFailedException(rpc.timeoutStatus());
                }
                long start = turn.startNanos.get();
                if (now - start >= MAX_TURN_NANOS && turn.startNanos.compareAndSet(start, now)) {
                    return false;
                }
            }
        } catch (InterruptedException e) {
            throw Failures.interrupted(e);
        }
    }
}
