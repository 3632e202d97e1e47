package io.quorate.api.client.lock;

import com.google.protobuf.ByteString;

import io.grpc.Deadline;
import io.quorate.api.client.Client;
import io.quorate.api.client.FencedLock;
import io.quorate.api.client.Keys;
import io.quorate.api.client.LockTimeoutException;
import io.quorate.api.client.RequestFailedException;
import io.quorate.api.client.call.Failures;
import io.quorate.api.client.call.Futures;
import io.quorate.api.client.lease.LeaseSession;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * One wait for a {@link FencedLock}. It queues again if it loses the shared session. Not
 * thread-safe.
 */
public final class LockAttempt {
    /** Lets a short timeout acquire a free lock, which takes a round trip and a write to disk. */
    private static final Duration MIN_RESPONSE_WAIT = Duration.ofSeconds(1);

    private final Locks locks;
    private final @Nullable LeaseSession ownSession;
    private final String name;
    private final ByteString label;

    // Both are null without a timeout.
    private @Nullable Deadline responseDeadline;
    private @Nullable Deadline turnDeadline;

    /**
     * Prepares an attempt.
     *
     * @param ownSession null for the client's shared session, which is replaced when it is lost
     */
    LockAttempt(Locks locks, @Nullable LeaseSession ownSession, String name) {
        this.locks = locks;
        this.ownSession = ownSession;
        this.name = Locks.checkName(name);
        this.label = locks.ownerLabel();
    }

    /** See {@link Client#lock(String)}. */
    public HeldLock acquire() {
        HeldLock held = locks.events.holderOf(name);
        if (held != null && held.isHeldBy(Thread.currentThread())) {
            throw new IllegalStateException(
                    "this thread holds the lock \""
                            + name
                            + "\", and would wait for itself; close it first, or wait with a timeout");
        }
        return await().orElseThrow();
    }

    /** See {@link Client#lock(String, Duration)}. */
    public HeldLock acquire(Duration timeout) {
        return tryAcquire(timeout)
                .orElseThrow(
                        () -> new LockTimeoutException(name, timeout, locks.rpc.timeoutStatus()));
    }

    /** See {@link Client#tryLock}. */
    public Optional<HeldLock> tryAcquire(Duration timeout) {
        turnDeadline = Futures.deadlineAfter(timeout);
        responseDeadline =
                Futures.deadlineAfter(
                        timeout.isPositive()
                                ? Collections.max(List.of(timeout, MIN_RESPONSE_WAIT))
                                : locks.rpc.config().connectTimeout());
        return await();
    }

    private Optional<HeldLock> await() {
        long startNanos = locks.events.onWaitStarted();
        try {
            return queueUntilDecided();
        } finally {
            locks.events.onWaitEnded(startNanos);
        }
    }

    private Optional<HeldLock> queueUntilDecided() {
        while (responseDeadline == null || !responseDeadline.isExpired()) {
            LeaseSession session = ownSession;
            if (session == null) {
                CompletableFuture<LeaseSession> shared = locks.sessions.shared();
                if (!Futures.awaitDone(shared, responseDeadline)) break;
                session = Futures.resultOf(shared);
            }
            try {
                return queue(session);
            } catch (RequestFailedException e) {
                boolean mayQueueAgain =
                        ownSession == null
                                && !session.isAlive()
                                && !locks.rpc.isClosing()
                                && !Thread.currentThread().isInterrupted();
                if (!mayQueueAgain) throw e;
            }
        }
        return Optional.empty();
    }

    private Optional<HeldLock> queue(LeaseSession session) {
        Failures.throwIfInterrupted();
        if (!session.isAlive()) throw session.endReason();
        var waiter = new LockWaiter(label, turnDeadline, null);
        locks.table.enqueue(
                new LockQueue.Id(Keys.of(name), null, new LockPolicy.SessionLease(session)),
                waiter);
        Optional<HeldLock> lock = Optional.empty();
        try {
            lock =
                    waiter.await(responseDeadline)
                            .map(key ->
                                    HeldLock.acquired(
                                            locks, name, session, key, Thread.currentThread()));
            return lock;
        } finally {
            if (lock.isEmpty()) waiter.withdraw();
        }
    }
}
